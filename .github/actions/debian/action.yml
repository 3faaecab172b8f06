name: Prepare Debian
description: Prepare a buildpack-deps:bookworm container for the Makefile. The test tools are Debian 12 packages.
inputs:
  packages:
    description: More Debian packages to install
    default: ""
runs:
  using: composite
  steps:
    - shell: bash
      env:
        DEBIAN_FRONTEND: noninteractive
        PACKAGES: ${{ inputs.packages }}
      run: |
        apt-get update
        xargs apt-get install --yes --no-install-recommends jq python3-venv systemd <<< "$PACKAGES"
        # The runner's user owns the checkout, and the job runs as root.
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
