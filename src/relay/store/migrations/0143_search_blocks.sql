-- The word index. See search/index.py.
--
-- functions: forget_words

select lock_alone(array['journal'::regclass, 'receipts'::regclass]);

create table search_blocks (
    first_id uuid primary key,
    end_id uuid not null,
    added_at timestamptz not null default now(),
    -- When to build the block, or null if it is built.
    due_at timestamptz,
    lease_token uuid,
    -- Where each bucket starts in `entries`, and where the last one ends.
    offsets integer[],
    entries bytea
);
-- Without compression, PostgreSQL reads only the bucket that a search needs.
alter table search_blocks alter column entries set storage external;
create index search_blocks_due on search_blocks (due_at) where due_at is not null;

create trigger journal_forgets_words after update on journal referencing new table as changed
for each statement execute function forget_words();
create trigger receipts_forget_words after delete on receipts referencing old table as changed
for each statement execute function forget_words();
