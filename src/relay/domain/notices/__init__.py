"""Notices, which tell a person about a problem by email or through an endpoint: when they are due, and their text."""
