name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 6" # Saturdays
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        # Changes get .ci/run. The schedule and a manual start also get each part of .ci/extended.
        command: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '[".ci/run"]'
          || '[".ci/run", ".ci/extended kills", ".ci/extended gates", ".ci/extended power-cuts seeds",
          ".ci/extended agreement",
          ".ci/extended sieges budgets", ".ci/extended first-release oldest newest"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.command == '.ci/run' && 40 || 360 }}
    # The tests need Debian's Chromium, and root for network namespaces and loop mounts.
    container:
      image: debian:12
      options: --privileged --init --volume /dev:/dev
    steps:
      - name: Install what the checkout and the SDK need
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Earlier releases are built from the history.
          persist-credentials: false
      - name: Trust the checkout, which belongs to another user than root
        run: git config --system --add safe.directory '*'
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ${{ matrix.command }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            artifacts/*.log
            artifacts/extended
            artifacts/test-results
