"""Erase payloads and delete customers."""
