# Each time limit is at least three times the job's duration on two cores, which a private repository's runners have.
name: Slow tests

on:
  schedule:
    - cron: "23 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    strategy:
      fail-fast: false
      matrix:
        part: [faults, database, deployment, destinations, generators, browser, xss, system, components, released, postgres15]
        include:
          - part: system
            packages: iproute2
    runs-on: ubuntu-26.04
    timeout-minutes: 75
    container:
      image: python:3.14-bookworm
      # The tests create network and mount namespaces, and keep their databases in /dev/shm.
      options: --init --privileged --shm-size=8g
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests run earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/debian
        with:
          packages: ${{ matrix.packages }}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - if: matrix.part == 'generators' || matrix.part == 'destinations'
        run: |
          micromamba create --yes --prefix /opt/languages --channel conda-forge go-nocgo=1.27 openjdk=25 maven
          # conda-forge has only Maven 3.9.
          micromamba run --prefix /opt/languages mvn --batch-mode --quiet dependency:unpack \
            -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=/opt -DmarkersDirectory=/opt
          printf '%s\n' /opt/languages/bin /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH" # The last one comes first.
      - run: make test-slow PART="$PART"
        env:
          PART: ${{ matrix.part }}

  # These tests boot Debian servers on their own Docker engine, inside the job's container.
  servers:
    strategy:
      fail-fast: false
      matrix:
        tests: [server, cluster]
    runs-on: ubuntu-26.04
    timeout-minutes: 150
    container:
      image: python:3.14-bookworm
      options: --init --privileged --shm-size=8g
      volumes:
        - /tmp # The engine's layers cannot be on the container's own overlay file system.
        - /lib/modules:/lib/modules:ro
        - /usr/local/lib/android:/unused
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests run earlier releases from the history.
          persist-credentials: false
      - name: Free disk space, because a runner promises only 14 GB
        run: find /unused -mindepth 1 -delete
      - uses: ./.github/actions/debian
        with:
          packages: iproute2 kmod
      - name: Load the legacy firewall, which the engine uses
        run: modprobe --all br_netfilter iptable_filter iptable_mangle iptable_nat
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - if: matrix.tests == 'server'
        run: make test-slow PART=server
      - if: matrix.tests == 'cluster'
        run: make test-ha

  # Unlike the test servers, the runner is a virtual machine with Ubuntu and the real package registries.
  install:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with:
          python-version-file: .python-version
      - run: sudo ln -s "$(command -v python3.14)" /usr/local/bin/
      - run: sudo --preserve-env=RUNNER_ENVIRONMENT .github/test-install.sh --disposable-machine
      - if: failure()
        run: sudo journalctl --no-pager --lines 500 --unit 'relay*' --unit caddy --unit test-receiver
