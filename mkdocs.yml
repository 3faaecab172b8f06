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
  - index.md
  - Send:
      - tutorials/send-webhooks.md
      - Your application:
          - tutorials/build-an-application.md
          - tutorials/build-a-typescript-application.md
          - guides/publishing.md
          - guides/python-client.md
          - guides/typescript-client.md
          - guides/any-language.md
          - guides/outbox.md
      - Your customers:
          - guides/customers.md
          - guides/portal.md
          - guides/event-catalog.md
          - guides/change-a-payload.md
          - guides/verify-webhooks.md
          - guides/mcp-events.md
      - Moving to Relay:
          - guides/replace-your-sender.md
          - guides/migrating-from-svix.md
  - Receive:
      - tutorials/receive-webhooks.md
      - guides/vendor-webhooks.md
  - Between services:
      - tutorials/between-services.md
      - Producers:
          - guides/authentication.md
          - guides/publish-from-a-queue.md
      - Consumers:
          - guides/acks.md
          - guides/pull.md
          - guides/queues-and-buckets.md
          - guides/receiver-authentication.md
  - Run a server:
      - tutorials/set-up-a-server.md
      - Keep it running:
          - operations/monitoring.md
          - operations.md
          - operations/backup.md
          - operations/off-site-copies.md
          - operations/upgrading.md
          - operations/maintenance.md
          - operations/security.md
      - Other ways to deploy:
          - operations/deployment.md
          - operations/separate-services.md
          - operations/kubernetes.md
          - operations/managed-postgresql.md
      - More machines:
          - operations/high-availability.md
          - operations/three-machines.md
          - operations/scaling.md
  - Guides:
      - Failures:
          - guides/troubleshooting-deliveries.md
          - guides/recovery.md
          - guides/retries.md
          - guides/notices.md
          - guides/operational-events.md
      - Endpoints:
          - guides/endpoints.md
          - guides/filters.md
          - guides/transformations.md
          - guides/preview.md
          - guides/ordering.md
          - guides/scheduling.md
          - guides/chats.md
      - Administration:
          - guides/console.md
          - guides/config-in-git.md
          - guides/erasure.md
          - guides/ai-assistant.md
  - Reference:
      - reference/glossary.md
      - reference/defaults.md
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
          - releases/0.15.0.md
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
