"""Use cases for the recipients of notices."""
