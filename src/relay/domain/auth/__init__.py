"""Rules for credentials, signed requests and the audit log."""
