"""Notification emails: their addresses, when they are due, and their text."""
