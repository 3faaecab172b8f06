"""Fake Telegram and Discord APIs."""
