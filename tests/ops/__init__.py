"""Tests of the files in `ops/`. This is a package, so that its Prometheus stops after its last test."""
