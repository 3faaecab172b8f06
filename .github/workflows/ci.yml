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
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged # The tests create network and mount namespaces.
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests run earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/debian
      - run: make test
      - run: make test-ci
