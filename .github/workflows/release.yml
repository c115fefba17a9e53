name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: .ci/release build "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: target/release
          if-no-files-found: error
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          path: target/release
          merge-multiple: true
      - uses: azure/setup-helm@v4
      - run: .ci/release finish "$GITHUB_REF_NAME"
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: target/release/SHA256SUMS
      - run: .ci/release notes "$GITHUB_REF_NAME" | gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file - target/release/*
        env:
          GH_TOKEN: ${{ github.token }}
