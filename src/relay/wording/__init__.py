"""Explain an event's delivery history, for both the CLI and the console.

These pure functions take the API's JSON and the current time, and report only recorded facts.
"""
