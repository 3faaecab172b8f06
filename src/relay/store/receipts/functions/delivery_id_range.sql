-- A delivery's id shares its first 96 bits with its receipt's, so a receipt's deliveries are one range of the primary key.
-- The planner inlines these functions. Each also accepts the id of one of the receipt's deliveries.
-- Idioms (docs/internals/sql.md): ID range.

-- Return the lowest id that a delivery of this receipt can have.
create or replace function first_delivery_id(p_receipt uuid) returns uuid language sql immutable as $$
    select overlay(p_receipt::text placing '00000000' from 29)::uuid
$$;

-- Return the highest id that a delivery of this receipt can have.
create or replace function last_delivery_id(p_receipt uuid) returns uuid language sql immutable as $$
    select overlay(p_receipt::text placing 'ffffffff' from 29)::uuid
$$;
