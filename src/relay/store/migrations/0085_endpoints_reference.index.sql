create index concurrently endpoints_reference on endpoints using gin ((array[lower(name), uid, svix_id]))
with (fastupdate = off);
