# Dependabot does not read Python lock files named *.lock, so workflows/locks.yml updates those.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}

  - package-ecosystem: npm
    directory: /clients/typescript
    schedule: {interval: monthly}
    groups:
      typescript: {patterns: ["*"]}
    ignore:
      # These types match the oldest Node.js that the client supports.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]
      # openapi-typescript requires version 5. The client is compiled with `typescript-7`.
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]

  - package-ecosystem: docker-compose
    directory: /
    schedule: {interval: monthly}
    groups:
      images: {patterns: ["*"]}
    ignore:
      # Another major version cannot open an existing volume.
      - dependency-name: postgres
        update-types: ["version-update:semver-major"]

  - package-ecosystem: docker
    directories: [/ops/grafana, /ops/prometheus]
    schedule: {interval: monthly}
    groups:
      monitoring: {patterns: ["*"]}
    ignore:
      # Stay on a long-term support release.
      - dependency-name: prom/prometheus
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
