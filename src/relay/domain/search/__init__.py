"""The rules of the event search: what matches, what PostgreSQL can rule out, and what the index holds."""
