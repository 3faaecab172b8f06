"""Occasional tools that ship with Relay: the Svix importer and the load tester."""
