"""Scripts that reshape an event for one endpoint: their input, their results and the rules for their output."""
