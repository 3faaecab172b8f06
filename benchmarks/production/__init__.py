"""A benchmark shaped like production: many customers, skewed traffic, slow TLS receivers, and some that fail."""
