"""Tests of the use cases, through the API. This is a package, so that its sandboxes stop after its last test."""
