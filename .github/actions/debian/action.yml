name: Prepare Debian
description: Prepare a python:3.14-bookworm container for the Makefile. The test tools are Debian 12 packages.
inputs:
  packages:
    description: More Debian packages to install
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with:
        node-version: 26
        package-manager-cache: false
    - shell: bash
      env:
        DEBIAN_FRONTEND: noninteractive
        PACKAGES: ${{ inputs.packages }}
      run: |
        apt-get update
        xargs apt-get install --yes --no-install-recommends jq systemd <<< "$PACKAGES"
        # The runner's user owns the checkout, and the job runs as root.
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
