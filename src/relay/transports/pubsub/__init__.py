"""The Google Pub/Sub transport, which uses the REST API."""
