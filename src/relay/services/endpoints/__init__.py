"""Endpoints: configuration, validation and health."""
