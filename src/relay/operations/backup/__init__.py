"""Back up and restore the database (`relay admin backup`, `relay admin restore` and `relay admin mark-restored`).

A backup is a `pg_dump` archive in the custom format. It does not contain the encryption keys.
"""
