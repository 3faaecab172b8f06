-- Dumped from database version 18.6
-- Dumped by pg_dump version 18.6

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;
CREATE TABLE public.relay_inbox (
    id text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.relay_outbox (
    id bigint NOT NULL,
    type text NOT NULL,
    payload bytea NOT NULL,
    tenant text,
    idempotency_key text DEFAULT gen_random_uuid() NOT NULL,
    ordering_key text,
    subject text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    rejected_at timestamp with time zone,
    error text
);
ALTER TABLE public.relay_outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.relay_outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
INSERT INTO public.relay_inbox VALUES ('seen', '2026-12-27 11:56:24.417919+00');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (2, 'cart.held', '\x7b7d', 'acct_outbox', '7601fde3-f0a9-4eda-bf77-c0bee7070077', 'cart-2', 'ada', '2026-12-27 11:56:24.423851+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (1, 'invalid on purpose', '\x7b7d', 'acct_outbox', '36cc7d7c-7ccb-458f-a82c-15c244d1fda4', 'cart-2', 'ada', '2026-12-27 11:56:24.421411+00', '2026-12-27 11:56:24.449352+00', '400 malformed: Invalid type: an event type must be 1 to 128 characters from A-Z a-z 0-9 _ - / :, in segments separated by single dots.');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (4, 'cart.opened', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab227d', 'acct_outbox', '4a3a72e6-a3c8-489e-a985-9c1f44964824', 'cart-1', 'ada', '2026-12-27 11:56:24.486674+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (5, 'cart.changed', '\x5b325d', 'acct_outbox', '01d7dc6b-f37a-421f-b620-9cd3626345c1', 'cart-1', 'ada', '2026-12-27 11:56:24.48872+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (6, 'cart.closed', '\x7b7d', 'acct_outbox', 'ae7954c6-b15e-41ad-89e9-8bbcd6dccfbe', 'cart-1', 'ada', '2026-12-27 11:56:24.491888+00', NULL, NULL);
SELECT pg_catalog.setval('public.relay_outbox_id_seq', 6, true);
ALTER TABLE ONLY public.relay_inbox
    ADD CONSTRAINT relay_inbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relay_outbox
    ADD CONSTRAINT relay_outbox_pkey PRIMARY KEY (id);
CREATE INDEX relay_outbox_rejected ON public.relay_outbox USING btree (ordering_key) WHERE (rejected_at IS NOT NULL);
