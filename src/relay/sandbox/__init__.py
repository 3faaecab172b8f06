"""The child process that compiles JSON Schemas and validates payloads, so that a slow schema cannot block a gateway."""
