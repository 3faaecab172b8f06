"""Routes that report the health of endpoints."""
