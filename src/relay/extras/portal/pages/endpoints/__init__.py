"""List, add, change and test endpoints."""
