"""The journal: append, route, follow and verify events."""
