-- Whether a customer's own key has configured a vendor source. `restrict_customer_keys` limits such a source.
-- functions: is_own_source_change, mark_customer_source

select lock_alone(array['sources'::regclass, 'audit'::regclass]);

alter table sources add column by_customer boolean not null default false;

create trigger audit_marks_source after insert on audit
for each row when (new.action like 'source.%') execute function mark_customer_source();
