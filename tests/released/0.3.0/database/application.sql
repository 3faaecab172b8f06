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
INSERT INTO public.relay_inbox VALUES ('seen', '2026-12-28 07:00:56.912116+00');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (2, 'cart.held', '\x7b7d', 'acct_outbox', '2ce08cb8-5870-4e09-9852-090ff78ebd70', 'cart-2', 'ada', '2026-12-28 07:00:56.946732+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (1, 'invalid on purpose', '\x7b7d', 'acct_outbox', 'a7a42549-e585-4ae9-b937-334bf6777706', 'cart-2', 'ada', '2026-12-28 07:00:56.93612+00', '2026-12-28 07:00:57.089563+00', '400 malformed: Invalid type: an event type must be 1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as `..`.');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (4, 'cart.opened', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab227d', 'acct_outbox', 'a36370db-4d68-4e17-ae6e-8b06e58a1515', 'cart-1', 'ada', '2026-12-28 07:00:57.120362+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (5, 'cart.changed', '\x5b325d', 'acct_outbox', 'f03372a4-d375-491b-b5f2-4c08535a1c11', 'cart-1', 'ada', '2026-12-28 07:00:57.134601+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (6, 'cart.closed', '\x7b7d', 'acct_outbox', 'e489b844-8892-4ad3-9be6-ed9e68594950', 'cart-1', 'ada', '2026-12-28 07:00:57.138642+00', NULL, NULL);
SELECT pg_catalog.setval('public.relay_outbox_id_seq', 6, true);
ALTER TABLE ONLY public.relay_inbox
    ADD CONSTRAINT relay_inbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relay_outbox
    ADD CONSTRAINT relay_outbox_pkey PRIMARY KEY (id);
CREATE INDEX relay_outbox_rejected ON public.relay_outbox USING btree (ordering_key) WHERE (rejected_at IS NOT NULL);
