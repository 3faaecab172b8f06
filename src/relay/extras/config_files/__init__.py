"""Configuration files: `relay export`, `relay apply` and their routes."""
