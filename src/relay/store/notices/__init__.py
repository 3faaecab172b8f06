"""The state behind notices: their recipients, and the problems that they report."""
