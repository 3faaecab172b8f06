"""Administrative tasks that access the database directly: diagnostics, verification, re-encrypting secrets and creating
the first API key.
"""
