name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        area: [quorum, databases, failover, limits, backup, follow, clients, etcd, packages, fuzz, seeds]
    runs-on: ubuntu-24.04
    # The tests use Debian's packages, and need root to mount disks.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build a released version from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" && apt-get update && .ci/setup
      - uses: ./.github/actions/toolchain
      - run: .ci/long ${{ matrix.area }}
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: .ci/scan
