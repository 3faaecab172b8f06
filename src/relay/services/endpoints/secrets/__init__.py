"""An endpoint's signing secret."""
