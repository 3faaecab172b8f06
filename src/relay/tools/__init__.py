"""Tools that ship with Relay: the Svix importer, the GitHub catch-up, the MCP server and the load tester."""
