name: Toolchain
description: Installs the JDK, Go and micromamba.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache-dependency-path: "**/go.sum"
    - uses: mamba-org/setup-micromamba@v2
