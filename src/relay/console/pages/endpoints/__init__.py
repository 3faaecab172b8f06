"""The endpoint pages."""
