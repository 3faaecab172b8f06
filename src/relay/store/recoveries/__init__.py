"""Recovery jobs, and the steps that carry them out."""
