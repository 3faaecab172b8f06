"""API keys, sources and tenants."""
