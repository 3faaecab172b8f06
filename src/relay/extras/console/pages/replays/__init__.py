"""Pages to start, watch and cancel replays."""
