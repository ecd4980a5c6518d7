#!/usr/bin/env bash
# The client program for kcat. See program.ts.
set -euo pipefail
role=$1 bootstrap=$2 topic=$3

if [ "$role" = consume ]; then
  # -E: a broker that is down is not a fatal error.
  kcat -E -u -q -b "$bootstrap" -X auto.offset.reset=earliest -f 'record %p %o %k:%s\n' -G "$topic" "$topic" &
  cat >/dev/null
  kill $!
  wait $!
else
  while read -r _ records; do
    tr ' ' '\n' <<<"$records" | kcat -E -P -b "$bootstrap" -X enable.idempotence=true -K : -t "$topic"
    echo done
  done
fi
