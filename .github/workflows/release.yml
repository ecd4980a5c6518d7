# Builds the files of a release, and stores them as the artifact "release". It publishes nothing.
name: release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  executable:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, platform: linux-x64 }
          - { os: ubuntu-24.04-arm, platform: linux-arm64, optional: true }
          - { os: macos-15, platform: darwin-arm64 }
          - { os: macos-15-intel, platform: darwin-x64, optional: true }
          - { os: windows-2025, platform: win32-x64 }
    runs-on: ${{ matrix.os }}
    # Single executables have known problems on the optional platforms. A build that fails its test is not uploaded.
    continue-on-error: ${{ matrix.optional == true }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: '3.12'
      - run: npm ci --ignore-scripts
      - run: npm run package
      - name: Test the wheel and its executable
        run: |
          python -m pip install dist/package/*.whl -r test/packaging/python/requirements.txt
          python -m pytest test/packaging/python
      - name: Archive the executable
        run: |
          version=$(node -p "require('./package.json').version")
          cd dist/package
          tar -czf "samsa-$version-${{ matrix.platform }}.tar.gz" LICENSES.txt samsa${{ runner.os == 'Windows' && '.exe' || '' }}
      - uses: actions/upload-artifact@v6
        with:
          name: executable-${{ matrix.platform }}
          path: |
            dist/package/*.tar.gz
            dist/package/*.whl
          if-no-files-found: error

  release:
    needs: executable
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - name: Check that the tag matches package.json
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node -p "require('./package.json').version")"
      - uses: actions/download-artifact@v7
        with:
          pattern: executable-*
          path: release
          merge-multiple: true
      # The bundled libraries are development dependencies, so the audit must include those.
      - run: npm audit --include=dev --audit-level=high
      - run: npm pack --pack-destination release
      - run: sha256sum samsa-* >SHA256SUMS
        working-directory: release
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          if-no-files-found: error
