"""The `telegram` transport: messages from a Telegram bot."""
