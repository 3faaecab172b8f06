"""Tenants, credentials, sessions and the audit log."""
