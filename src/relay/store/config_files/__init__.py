"""Storage that only `relay apply` needs."""
