# Builds the release's files and images. It publishes them only after the owner turns that on; see RELEASING.md.
# PyPI and npm trust this file's name and the names of its environments.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

# Two releases must not move `latest` at the same time.
concurrency: release-${{ github.event_name }}

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    container: python:3.14-bookworm
    outputs:
      publish: ${{ steps.decide.outputs.publish }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/debian
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - run: make dist
      - name: Decide whether to publish
        id: decide
        env:
          PUBLISH_FROM: ${{ vars.PUBLISH_FROM }}
        run: |
          version=$(.venv/bin/relay --version | cut -d ' ' -f 2)
          if [[ $GITHUB_EVENT_NAME != push ]]; then
            echo "::notice::A manual run publishes nothing."
          elif [[ $GITHUB_REF != "refs/tags/v$version" ]]; then
            echo "::error::The version is $version, so the tag must be v$version."
            exit 1
          elif [[ ! $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]]; then
            echo "::notice::A development version is not published."
          elif [[ $PUBLISH_FROM != "$GITHUB_REPOSITORY" ]]; then
            echo "::notice::Publishing is off, because the variable PUBLISH_FROM is not $GITHUB_REPOSITORY. See RELEASING.md."
          else
            echo publish=true >> "$GITHUB_OUTPUT"
          fi
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: dist
          path: dist
          if-no-files-found: error
          overwrite: true

  build-image:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-26.04}
          - {architecture: arm64, runner: ubuntu-26.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the image
        run: |
          docker build --tag "relay:$ARCHITECTURE" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" .
          docker save --output "$ARCHITECTURE.tar" "relay:$ARCHITECTURE"
      - name: Check that the image starts
        timeout-minutes: 10
        run: |
          container=$(docker run --detach "relay:$ARCHITECTURE")
          health() { docker inspect --format '{{.State.Health.Status}}' "$container"; }
          while [[ $(health) == starting ]]; do sleep 2; done
          if [[ $(health) != healthy ]]; then
            docker logs "$container"
            exit 1
          fi
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: image-${{ matrix.architecture }}
          path: ${{ matrix.architecture }}.tar
          if-no-files-found: error
          overwrite: true
          retention-days: 7

  # CI opens only three of the recorded databases.
  released-data:
    runs-on: ubuntu-26.04
    timeout-minutes: 75
    container:
      image: python:3.14-bookworm
      # The tests create network and mount namespaces, and keep their databases in /dev/shm.
      options: --init --privileged --shm-size=8g
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/debian
      - run: make test-slow PART=released

  # The jobs below need this one, so its condition also stops them. Each one skips anything that it already published.
  release:
    needs: [build, build-image, released-data]
    if: needs.build.outputs.publish == 'true'
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
          path: dist
      - name: Publish the files
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          tag=$GITHUB_REF_NAME
          existing=$(gh release list --limit 1000 --json tagName --jq '.[].tagName')
          if ! grep -qxF "$tag" <<< "$existing"; then
            gh release create "$tag" --draft --verify-tag --title "Relay ${tag#v}" \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$tag/CHANGELOG.md)."
          fi

          uploaded=$(gh release view "$tag" --json assets --jq '.assets[] | select(.state == "uploaded") | .name')
          for file in dist/*; do
            if ! grep -qxF "${file#dist/}" <<< "$uploaded"; then
              gh release upload "$tag" "$file" --clobber
            fi
          done

          published=$(gh release list --limit 1000 --exclude-drafts --exclude-pre-releases --json tagName --jq '.[].tagName')
          highest=$(printf '%s\n' "$published" "$tag" | sort --version-sort | tail -n 1)
          if [[ $tag == "$highest" ]]; then latest=true; else latest=false; fi
          gh release edit "$tag" --draft=false --latest="$latest"

  image:
    needs: release
    runs-on: ubuntu-26.04
    timeout-minutes: 20
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          pattern: image-*
          merge-multiple: true
      - name: Publish the image
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ghcr.io
        run: |
          name=$REGISTRY/${GITHUB_REPOSITORY,,} # An image's name must be in lower case.
          image=$name:${GITHUB_REF_NAME#v}
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          if ! docker buildx imagetools inspect "$image"; then
            for architecture in amd64 arm64; do
              docker load --input "$architecture.tar"
              docker tag "relay:$architecture" "$image-$architecture"
              docker push "$image-$architecture"
            done
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          fi

          latest=$(gh release view --json tagName --jq .tagName)
          if [[ $GITHUB_REF_NAME == "$latest" ]]; then
            docker buildx imagetools create --tag "$name:latest" "$image"
          fi

  pypi:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        # PyPI allows only one pending publisher for each workflow and environment.
        include:
          - {package: relay_webhooks, environment: pypi-server}
          - {package: relay_webhooks_client, environment: pypi-client}
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    environment: ${{ matrix.environment }}
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
          path: dist
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with:
          python-version-file: .python-version
      - run: make .venv-publish/.installed
      - name: Publish to PyPI
        env:
          PACKAGE: ${{ matrix.package }}
        run: .venv-publish/bin/twine upload --non-interactive --skip-existing "dist/$PACKAGE"-*

  npm:
    needs: release
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    environment: npm
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26 # Trusted publishing needs npm 11.5.1, and the runner's own is older.
          package-manager-cache: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
          path: dist
      - name: Publish to npm
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          # This fails until the owner has published the first version.
          published=$(npm view relay-webhooks-client versions --json)
          if grep -qF "\"$version\"" <<< "$published"; then
            echo "::notice::npm already has $version."
            exit 0
          fi

          latest=$(gh release view --json tagName --jq .tagName)
          if [[ $GITHUB_REF_NAME == "$latest" ]]; then channel=latest; else channel=backport; fi
          npm publish "./dist/relay-webhooks-client-$version.tgz" --tag "$channel"
