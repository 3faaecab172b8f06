"""Replay past events to one endpoint."""
