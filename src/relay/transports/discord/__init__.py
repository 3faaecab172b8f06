"""The `discord` transport: messages through a Discord webhook."""
