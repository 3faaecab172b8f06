"""Replay past events."""
