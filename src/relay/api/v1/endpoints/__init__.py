"""Routes that manage endpoints."""
