"""An endpoint's transformation script."""
