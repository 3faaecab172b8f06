"""The lifecycle that all background jobs share."""
