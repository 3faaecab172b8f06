"""Options, settings and standard input that several commands share."""
