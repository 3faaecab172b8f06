"""The commands under "Get started" in `relay --help`."""
