"""Copy the configuration of a Svix server to Relay."""
