"""Endpoint configuration and health."""
