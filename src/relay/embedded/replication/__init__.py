"""Run three embedded servers as a primary with two standbys."""
