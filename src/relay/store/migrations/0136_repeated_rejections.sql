-- Store a repeated request in the row of its first copy. An older process retries only that first copy.

select lock_alone(array['rejections'::regclass]);

-- Copies of one request share a `fingerprint`. `repeats` holds the later ones without their bodies, encrypted with the
-- row's key. `repeated_at` is the latest one's arrival, from which the row expires.
alter table rejections
    add column fingerprint bytea,
    add column repeats bytea,
    add column repeated_at timestamptz;
