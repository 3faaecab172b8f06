# `make docs` builds the manual with Zensical, which reads this file.
site_name: Relay
site_dir: build/site

theme:
  name: material
  font: false # The site loads no fonts from other hosts.
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, search.highlight]

validation:
  anchors: warn
  not_found: warn

markdown_extensions:
  - scripts.docs.source_links:SourceLinks
  - toc: { permalink: true }
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid }

nav:
  - Manual:
      - index.md
      - getting-started.md
      - concepts.md
      - tutorials/send-webhooks.md
      - tutorials/build-an-application.md
      - tutorials/build-a-typescript-application.md
      - tutorials/receive-webhooks.md
      - tutorials/set-up-a-server.md
      - guides/publishing.md
      - guides/endpoints.md
      - guides/retries.md
      - guides/notices.md
      - guides/troubleshooting-deliveries.md
      - guides/recovery.md
  - Features:
      - Publishing:
          - guides/vendor-webhooks.md
          - guides/python-client.md
          - guides/typescript-client.md
          - guides/any-language.md
          - guides/outbox.md
          - guides/publish-from-a-queue.md
          - guides/event-catalog.md
      - Delivering:
          - guides/verify-webhooks.md
          - guides/acks.md
          - guides/chats.md
          - guides/queues-and-buckets.md
          - guides/filters.md
          - guides/transformations.md
          - guides/ordering.md
          - guides/scheduling.md
          - guides/receiver-authentication.md
          - guides/pull.md
          - guides/preview.md
          - guides/operational-events.md
      - Serving customers:
          - guides/customers.md
          - guides/portal.md
          - guides/mcp-events.md
          - guides/replace-your-sender.md
          - guides/migrating-from-svix.md
      - Administration:
          - guides/authentication.md
          - guides/console.md
          - guides/config-in-git.md
          - guides/change-a-payload.md
          - guides/erasure.md
          - guides/ai-assistant.md
      - Operations:
          - operations/deployment.md
          - operations/separate-services.md
          - operations/kubernetes.md
          - operations/managed-postgresql.md
          - operations/high-availability.md
          - operations/three-machines.md
          - operations/scaling.md
          - operations/monitoring.md
          - operations/security.md
          - operations/upgrading.md
          - operations/backup.md
          - operations/off-site-copies.md
          - operations/maintenance.md
          - operations.md
  - Reference:
      - reference/cli.md
      - reference/api.md
      - reference/endpoint-options.md
      - reference/settings.md
      - reference/metrics.md
      - reference/logs.md
      - reference/errors.md
      - reference/providers.md
      - reference/handlers.md
      - reference/signature-formats.md
      - reference/rules.md
      - reference/ingest.md
      - reference/clients.md
      - reference/destinations.md
      - reference/access.md
      - reference/svix.md
      - reference/limits.md
      - reference/performance.md
      - Upgrade steps:
          - releases/0.14.0.md
          - releases/older.md
  - Contributing:
      - internals/architecture.md
      - internals/code-map.md
      - internals/processes.md
      - internals/database.md
      - internals/sql.md
      - internals/migrations.md
      - reference/tested.md
      - Decisions:
          - decisions/queue.md
          - decisions/delivery.md
          - decisions/security.md
          - decisions/dependencies.md
