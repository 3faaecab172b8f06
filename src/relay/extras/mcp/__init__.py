"""A Model Context Protocol server whose read-only tools call the HTTP API. Only `server` needs the `mcp` extra."""
