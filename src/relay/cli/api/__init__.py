"""Helpers for the commands that call a running Relay."""
