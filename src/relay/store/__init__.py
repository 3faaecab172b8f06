"""All PostgreSQL access: the journal, the delivery queue, endpoints, receipts and maintenance.

Named SQL statements are in `.sql` files beside the modules that run them, and SQL functions are in `functions/`.
Callers receive plain records and the exceptions in `relay.store.db.errors`, never driver types.
"""
