"""The event catalog and the versioned schemas of event types."""
