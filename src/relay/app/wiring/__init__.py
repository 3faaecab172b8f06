"""Build each component of a worker from the settings."""
