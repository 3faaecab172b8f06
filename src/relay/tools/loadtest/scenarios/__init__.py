"""The benchmarks that `relay loadtest` runs."""
