"""Endpoint configuration, signing and health."""
