"""Pages to start, watch and cancel recoveries."""
