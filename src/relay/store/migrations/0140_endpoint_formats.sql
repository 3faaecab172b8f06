-- An endpoint's own signature format, and its header names for the event's ID and type.

select lock_alone(array['endpoints'::regclass]);

alter table endpoints
    add column hmac jsonb,
    add column event_id_header text,
    add column event_type_header text;
