"""Writes a record to the partition in each line of stdin, and prints a line when the record is acknowledged."""

import json
import sys

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1], **json.loads(sys.argv[2])})
for line in sys.stdin:
    errors = []
    producer.produce("failover", b"x", partition=int(line), on_delivery=lambda error, _: errors.append(error))
    while not errors:
        producer.poll(1)
    print("result:", errors[0] or "ok", flush=True)
