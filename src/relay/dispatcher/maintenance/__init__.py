"""Background tasks: heartbeats, expired leases, retention and statistics."""
