"""The space on the embedded database's volume. Relay cannot see the disk of an external database."""
