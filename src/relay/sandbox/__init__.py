"""Child processes that run JSON Schemas and scripts, so that a slow one cannot block a gateway or dispatcher."""
