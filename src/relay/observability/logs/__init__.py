"""Structured logs: event definitions, formatting, redaction and output."""
