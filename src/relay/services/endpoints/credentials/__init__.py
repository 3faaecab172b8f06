"""The credentials with which Relay authenticates to an endpoint: TLS, OAuth 2.0 and those that transports declare."""
