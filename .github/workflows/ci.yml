name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"] # The image ships 3.15.
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    container:
      image: python:${{ matrix.python }}-bookworm
      # The tests create network and mount namespaces, and keep their databases in /dev/shm.
      options: --init --privileged --shm-size=8g
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests run earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/debian
      - run: make test
      - run: make test-ci

  # Follow the README as a new user would: no container, root, Git history or extra packages.
  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-26.04, macos-26]
        python: ["3.14", "3.15"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with:
          python-version: ${{ matrix.python }}
      - run: make test
        env:
          PYTHON: python${{ matrix.python }}
