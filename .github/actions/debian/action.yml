name: Prepare Debian
description: Prepare a python:*-bookworm container for the Makefile. The test tools are Debian 12 packages.
inputs:
  packages:
    description: More Debian packages to install
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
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
