"""A package, so that its shared Relay processes stop when a worker moves on to another directory."""
