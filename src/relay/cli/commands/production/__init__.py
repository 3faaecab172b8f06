"""The commands under "Run in production" in `relay --help`."""
