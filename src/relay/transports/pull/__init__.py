"""The `pull` transport."""
