-- Identify this copy of the data. The value changes with each restore, and in a copy of the database.
(select d.oid || ':' || (select coalesce(max(r.resumed_at), 0) from restores r)
 from pg_database d where d.datname = current_database())
