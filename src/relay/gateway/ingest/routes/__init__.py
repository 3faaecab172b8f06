"""The HTTP routes that accept events."""
