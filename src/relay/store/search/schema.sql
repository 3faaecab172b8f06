-- The word index, which tells a search of payloads where to look first. entries.py describes its format.

-- Hashes of the words in a range of events. A search reads the events of a block that is not built.
create table search_blocks (
    first_id uuid primary key,  -- The range of receipt IDs. Blocks are adjacent, and their ranges never change.
    end_id uuid not null,
    due_at timestamptz,  -- When to build the block, or null if it is built.
    lease_token uuid,
    offsets integer[],  -- Where each bucket starts in `entries`, and where the last one ends.
    entries bytea,
    -- These number the block's tenants, so that an entry can say which of them used a word.
    organizations bytea,
    tenants bytea
);
-- Without compression, PostgreSQL reads only the bucket that a search needs.
alter table search_blocks alter column entries set storage external;
create index search_blocks_due on search_blocks (due_at) where due_at is not null;

-- Empty the blocks of erased, expired or deleted events, so that they are built again without those words.
create trigger journal_forgets_words after update on journal referencing new table as changed
    for each statement execute function forget_words();
create trigger receipts_forget_words after delete on receipts referencing old table as changed
    for each statement execute function forget_words();
