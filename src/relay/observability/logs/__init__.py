"""Structured logs: formatting, redaction and output."""
