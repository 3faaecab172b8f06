"""An endpoint's payload filter."""
