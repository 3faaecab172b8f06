"""Routes for API keys, sources and tenants."""
