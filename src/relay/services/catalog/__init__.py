"""The event catalog: event types, their schemas and examples, and its export."""
