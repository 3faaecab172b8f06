"""The benchmarks that `relay admin loadtest` runs."""
