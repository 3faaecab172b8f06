"""Tables, progress and other terminal output."""
