"""Initialize, configure and start one PostgreSQL server."""
