"""Back up and restore the database (`relay backup`, `relay restore` and `relay mark-restored`).

A backup is a `pg_dump` archive in the custom format. It does not contain the encryption keys.
"""
