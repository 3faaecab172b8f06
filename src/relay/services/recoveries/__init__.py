"""Recover from an outage in one step."""
