"""The commands under "When something fails" in `relay --help`."""
