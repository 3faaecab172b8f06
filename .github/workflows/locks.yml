# Proposes newer Python packages. Resolving them can run their build scripts, so that job has no write access.
name: Update Python locks

on:
  schedule:
    - cron: "41 4 1 * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  resolve:
    runs-on: ubuntu-26.04
    timeout-minutes: 45
    container: python:3.14-bookworm # The locks are resolved with the oldest supported Python.
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/debian
      - run: make lock UPGRADE=--upgrade
      - run: make check-platforms
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: locks
          path: |
            *.lock
            requirements/*.lock
            ops/patroni/*.lock
          if-no-files-found: error

  propose:
    needs: resolve
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    permissions:
      contents: write
      pull-requests: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: locks
          path: ${{ runner.temp }}/locks
      - name: Open a pull request
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          git ls-files '*.lock' | xargs -I {} cp "$RUNNER_TEMP/locks/{}" {}
          if git diff --quiet; then exit 0; fi
          branch="update-locks-$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT"
          git switch --create "$branch"
          git -c user.name='github-actions[bot]' -c user.email= commit --all \
            --message 'Update the Python locks' --message 'Take the newest versions that the declared bounds allow.'
          git push origin "$branch"
          gh pr create --head "$branch" --base "$GITHUB_REF_NAME" \
            --title 'Update the Python locks' --body 'Approve the workflows to test the new versions.'
