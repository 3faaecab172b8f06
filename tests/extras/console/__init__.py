"""A package, so that package-scoped fixtures end with these tests instead of with the session."""
