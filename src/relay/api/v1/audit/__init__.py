"""The route that lists the audit log."""
