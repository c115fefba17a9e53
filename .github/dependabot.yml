version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      minor:
        update-types: [minor, patch]
  - package-ecosystem: gomod
    directories: [/packaging/tools, /integration-tests/go, /integration-tests/go/kine, /integration-tests/go/rulecheck]
    schedule:
      interval: weekly
    groups:
      all:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/toolchain]
    schedule:
      interval: weekly
    groups:
      all:
        patterns: ["*"]
