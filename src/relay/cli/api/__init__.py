"""The HTTP client that commands use to call a running Relay."""
