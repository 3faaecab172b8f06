"""The route that reports a tenant's health signals."""
