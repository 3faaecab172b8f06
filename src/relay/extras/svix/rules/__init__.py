"""Svix's rules, as pure functions. `relay.domain.svix` has those that the core also needs."""
