-- The latest measurement of each large organization's customers: see history/customer_totals.py.
create table customer_totals (
    organization text primary key,
    totals jsonb not null
);
