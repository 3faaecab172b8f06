"""Connections, errors, migrations and SQL loading."""
