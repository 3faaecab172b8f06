"""The `http` transport: signed webhooks."""
