"""Fake Telegram, Discord and Slack APIs."""
