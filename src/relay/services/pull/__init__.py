"""Use cases for consumers that fetch events: pull endpoints and `relay listen`."""
