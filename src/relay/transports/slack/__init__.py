"""The `slack` transport: messages through a Slack incoming webhook."""
