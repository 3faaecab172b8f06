-- Encrypted secrets, and the keys that encrypt them. The keys themselves are never in the database.

-- Signing secrets, tokens and credentials. A new value gets a new row, so a process can cache the plaintext by `id`.
create table secrets (
    id uuid primary key,
    ciphertext bytea not null,
    created_at timestamptz not null default now(),
    key_id bytea,  -- The fingerprint of the key that encrypted it. An old row has none until it is re-encrypted.
    -- On an endpoint's copy of a vendor's secret: the source's name, and whether the secret is a customer's own.
    copied_from text,
    is_customers boolean,
    -- The fields of a configuration file's entry whose value here an apply set, such as `secret` or `headers`. Any other
    -- write stores a new row without them. See config_files/applied.py.
    applied_fields text[]
);

-- A marker for each active or retired key. A process that can decrypt none of them has another installation's keys.
create table key_marks (
    sealed bytea primary key,  -- A ciphertext made with the key.
    made_at timestamptz not null default now(),
    key_id bytea unique,
    retired_at timestamptz  -- From then on, nothing is encrypted with the key, and no process needs it.
);
