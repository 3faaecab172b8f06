"""Storage that only the Svix-compatible API needs."""
