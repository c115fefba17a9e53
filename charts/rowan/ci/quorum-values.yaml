# Three members, with the chart's defaults.
mode: quorum
replicas: 3
