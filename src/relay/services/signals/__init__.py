"""A tenant's health signals."""
