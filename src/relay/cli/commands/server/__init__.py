"""Commands that run Relay's processes."""
