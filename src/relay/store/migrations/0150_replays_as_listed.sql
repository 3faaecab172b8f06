-- Let a replay resend exactly the deliveries that are listed as failed. An earlier dispatcher takes its steps as a plain
-- `failed` replay. The feature is not gated, because a customer's click in the portal must not prevent a rollback.
select lock_alone(array['replays'::regclass]);

alter table replays add column as_listed boolean not null default false;
