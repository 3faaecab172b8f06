"""Events and their attempts as the Svix-compatible API lists them: in both directions, and by channel."""
