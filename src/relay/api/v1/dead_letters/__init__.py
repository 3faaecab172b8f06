"""Routes that list, re-drive and discard dead letters."""
