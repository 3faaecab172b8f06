"""Rules of the Svix-compatible API that other packages share."""
