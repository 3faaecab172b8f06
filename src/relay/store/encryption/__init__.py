"""Encrypt stored secrets and rotate the encryption keys."""
