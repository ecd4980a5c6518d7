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
    strategy:
      fail-fast: false
      matrix:
        part: [checks, 1/3, 2/3, 3/3]
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages of Chromium, PostgreSQL and MariaDB.
    container:
      image: node:20.20.2-bookworm
      options: --init
    # A part has about a third of the work, and the whole run has a budget of 60 minutes on two cores.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      # Debian's Go is too old for the Go client that the compatibility test runs.
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
      - run: .ci/run ${{ matrix.part }}
        env:
          LATEST_RELEASES: ${{ github.event_name == 'schedule' && '1' || '0' }}

  soak:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    container:
      image: node:20.20.2-bookworm
      options: --init
    # A test that starts in the last minute of the soak test can run for 40 more minutes.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install -y --no-install-recommends chromium default-jdk-headless iproute2 mariadb-server maven postgresql procps strace
        env:
          DEBIAN_FRONTEND: noninteractive
      - run: npm run test:soak -- --minutes 60

  # The containers of the jobs above may not create namespaces, so they skip the image.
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
