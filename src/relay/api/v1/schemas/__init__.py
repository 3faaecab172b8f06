"""Routes for event types and their JSON Schemas."""
