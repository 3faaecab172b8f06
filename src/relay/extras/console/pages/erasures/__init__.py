"""The pages that erase payloads."""
