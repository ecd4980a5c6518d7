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
      image: node:20.20.2-bookworm
      options: --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      # Debian's Go is too old for the Go client that the compatibility test runs.
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
      - run: .ci/run
        env:
          LATEST_RELEASES: ${{ github.event_name == 'schedule' && '1' || '0' }}
      - if: github.event_name == 'schedule'
        run: npm run test:soak -- --minutes 60

  # The container of the job above may not create namespaces, so it skips the image.
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: sudo apt-get update && sudo apt-get install -y buildah mmdebstrap debian-archive-keyring kcat
      - run: npm ci
      - run: .ci/image

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: npm test
