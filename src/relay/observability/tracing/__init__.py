"""OpenTelemetry spans for ingest requests and delivery attempts."""
