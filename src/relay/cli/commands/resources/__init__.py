"""The commands under "Resources" in `relay --help`."""
