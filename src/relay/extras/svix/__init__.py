"""The Svix-compatible API, and the importer that copies a Svix account."""
