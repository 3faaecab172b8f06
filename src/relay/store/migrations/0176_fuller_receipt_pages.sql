-- Closing a receipt adds a row version that is 16 bytes longer. This is the highest fillfactor at which a page of typical
-- receipts has space for all of those versions, so that the updates stay HOT. It applies to new pages.
select lock_alone(array['receipts'::regclass]);

alter table receipts set (fillfactor = 47);
