"""Authenticate HTTP requests by API key, signature or client certificate."""
