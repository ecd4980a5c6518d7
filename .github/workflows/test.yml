name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '0 3 * * *'

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages of Chromium, PostgreSQL and MariaDB.
    container:
      image: node:20-bookworm
      options: --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run
      - if: github.event_name == 'schedule'
        run: npm run test:soak -- --minutes 60
