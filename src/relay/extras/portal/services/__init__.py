"""Use cases that only the portal needs."""
