-- Whether a customer's key, and not a portal session, wrote a revision. It is set when the revision is replaced. Until
-- then, the endpoint's `portal_fields` names the author.
select lock_alone(array['transformations'::regclass]);

alter table transformations add column by_key boolean not null default false;
