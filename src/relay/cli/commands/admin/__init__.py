"""Commands that work directly on the settings or the database."""
