"""The Svix-compatible API under `/api/v1`. An application is a customer, and a message is an event."""

PREFIX = "/api/v1"
INGEST_PREFIX = "/ingest/api/v1"
