"""Use cases that only the Svix-compatible API needs."""
