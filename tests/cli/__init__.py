"""Makes this directory a pytest package, so that the `relay` fixture stops after its last test."""
