"""List, re-drive and discard dead letters."""
