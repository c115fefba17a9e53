# Three members, without TLS.
mode: quorum
replicas: 3
allowUnauthenticated: true
