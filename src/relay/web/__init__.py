"""Code shared by the HTTP packages: problem documents, size-limited bodies, pagination and timestamps.

It works on plain ASGI, so the ingest routes need no framework. Every error becomes a problem document with a `code`
from the table in `problems`.
"""
