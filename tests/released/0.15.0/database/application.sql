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
CREATE FUNCTION public.relay_enqueue(type text, payload anyelement, tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
    return relay_enqueue(type, convert_to(cast(to_json(payload) as text), 'UTF8'),
        tenant, idempotency_key, ordering_key, subject, schema, envelope, "timestamp");
end
$$;
CREATE FUNCTION public.relay_enqueue(type text, payload bytea, tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $_$declare channels text[];
declare
    version text = case when strpos(schema, '/') = 0 then schema else substr(schema, length(type) + 2) end;
    subject_bytes bytea = convert_to(subject, 'UTF8');
    backslash text = chr(92);
    document text;
    utc timestamp = coalesce("timestamp", clock_timestamp()) at time zone interval '0';
begin
    if type is null or length(type) > 256 or type collate "C" !~ '^[A-Za-z0-9_/:.-]+$'
        or type collate "C" ~ '^[.]$|(^|/)[.][.](/|$)' then
        raise invalid_parameter_value using message = 'type must be 1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as ...';
    elsif tenant collate "C" !~ '^acct_[A-Za-z0-9_-]{1,64}$' and (length(tenant) > 256
        or tenant collate "C" !~ '^[!-.0-~]+$' or tenant collate "C" ~ '^acct_|^([*]|[.]|[.][.])$') then
        raise invalid_parameter_value using message = 'tenant must be a tenant''s ID, or a customer''s uid of 1 to 256 visible ASCII characters without spaces or slashes.';
    elsif idempotency_key collate "C" !~ '^[!-~]+$' or length(idempotency_key) > 255 then
        raise invalid_parameter_value using message = 'idempotency_key must be 1 to 255 visible ASCII characters without spaces.';
    elsif ordering_key collate "C" !~ '^[ -~]+$' or ordering_key collate "C" ~ '^ | $'
        or length(ordering_key) > 255 then
        raise invalid_parameter_value using message = 'ordering_key must be 1 to 255 printable ASCII characters without outer spaces.';
    elsif length(subject_bytes, 'UTF8') not between 1 and 255 or subject collate "C" ~ '^ | $' then
        raise invalid_parameter_value using message = 'subject must be 1 to 255 printable characters without outer spaces.';
    elsif version collate "C" !~ '^v[1-9][0-9]{0,8}$'
        or schema collate "C" not in (version, type || '/' || version) then
        raise invalid_parameter_value using message = 'schema must be a version of the event''s own type, such as v1 or invoice.paid/v1.';
    elsif type collate "C" ~ '^relay[.]' and tenant collate "C" !~ '^acct_' then
        raise invalid_parameter_value using message = 'A customer''s event types cannot start with ''relay.'', which is reserved. Use another type.';
    elsif payload is null then
        raise invalid_parameter_value using message = 'payload must be JSON, not SQL''s null.';
    elsif "timestamp" is not null and envelope is not true then
        raise invalid_parameter_value using message = 'timestamp is sent only in an envelope. Add envelope => true.';
    elsif envelope and idempotency_key is not null and "timestamp" is null then
        raise invalid_parameter_value using message = 'With envelope and your own idempotency_key, pass the time of the event as "timestamp".';
    elsif utc < '0001-01-01' or utc >= '10000-01-01' then
        raise invalid_parameter_value using message = 'timestamp must be in the years 1 to 9999.';
    end if;

    if channels is not null then
        if (select count(distinct channel collate "C") > 5
                or bool_or(channel is null or length(channel) > 256 or channel collate "C" !~ '^[A-Za-z0-9_.:-]+$')
            from unnest(channels) as channel) then
            raise invalid_parameter_value using message = 'channels must be up to 5 names of 1 to 256 characters from A-Z a-z 0-9 _ - : and dots.';
        end if;
    end if;

    if subject collate "C" !~ '^[ -~]+$' then
        perform from regexp_matches(encode(subject_bytes, 'hex'), '[0-7].|[cd].{3}|e.{5}|f.{7}', 'g') as hex
        join (values
            ('00', '1f'), ('7f', 'c2a0'), ('c2ad', 'c2ad'), ('d880', 'd885'),
            ('d89c', 'd89c'), ('db9d', 'db9d'), ('dc8f', 'dc8f'), ('e0a290', 'e0a291'),
            ('e0a3a2', 'e0a3a2'), ('e19a80', 'e19a80'), ('e1a08e', 'e1a08e'), ('e28080', 'e2808f'),
            ('e280a8', 'e280af'), ('e2819f', 'e281af'), ('e38080', 'e38080'), ('ee8080', 'efa3bf'),
            ('efb790', 'efb7af'), ('efbbbf', 'efbbbf'), ('efbfb0', 'efbfbb'), ('efbfbe', 'efbfbf'),
            ('f09182bd', 'f09182bd'), ('f091838d', 'f091838d'), ('f09390b0', 'f09390bf'), ('f09bb2a0', 'f09bb2a3'),
            ('f09d85b3', 'f09d85ba'), ('f09fbfbe', 'f09fbfbf'), ('f0afbfbe', 'f0afbfbf'), ('f0bfbfbe', 'f3a083bf'),
            ('f3a087b0', 'f48fbfbf')
        ) as unprintable (low, high) on hex[1] collate "C" between low and high;
        if found then
            raise invalid_parameter_value using message = 'subject must be 1 to 255 printable characters without outer spaces.';
        end if;
    end if;

    if getdatabaseencoding() = 'UTF8' then
        document = convert_from(payload, 'UTF8');
    else
        /* This encoding may lack some characters. Check the UTF-8, then parse a copy with ASCII in their place. */
        perform length(payload, 'UTF8');
        document = replace(replace(replace(replace(encode(payload, 'escape'),
            backslash || backslash, backslash || '134'), backslash || '2', 'x'), backslash || '3', 'x'),
            backslash || '134', backslash);
    end if;
    if json_typeof(cast(document as json)) = 'string' then
        begin
            if json_typeof(cast(cast(document as json) #>> '{}' as json)) in ('object', 'array') then
                raise warning using message = 'The payload of ' || type || ' is a JSON string that contains JSON, so endpoints get a string. Serialize it only once.',
                    hint = 'If you pass JSON text, remove its cast to json or jsonb.';
            end if;
        exception when data_exception or feature_not_supported or program_limit_exceeded then
            null; /* The string is ordinary text. */
        end;
    end if;

    if octet_length(document) - octet_length(replace(replace(document, '[', ''), '{', '')) > 900 then
        /* Keep only the brackets outside strings, then remove the innermost pairs once for each allowed level. */
        document = replace(replace(document, backslash || backslash, ''), backslash || '"', '');
        document = translate(regexp_replace(document collate "C", '"[^"]*"|[^]["{}]+', '', 'g'), '{}', '[]');
        for level in 1..900 loop
            document = replace(document, '[]', '');
            exit when document = '';
        end loop;
        if document <> '' then
            raise invalid_parameter_value using message = 'The payload is nested more than 900 levels deep.';
        end if;
    end if;

    if envelope then
        payload = convert_to('{"type":"' || type || '","timestamp":"'
            || replace(to_char(utc, 'YYYY-MM-DD"T"HH24":"MI":"SS.US'), '.000000', '') || 'Z","data":', 'UTF8')
            || payload || convert_to('}', 'UTF8');
    end if;
    if length(btrim(payload, decode('20090a0d', 'hex'))) > 67108864 then
        raise invalid_parameter_value using message = 'The payload is larger than 64 MiB, which Relay never accepts. Send a link to the data.';
    end if;

    idempotency_key = coalesce(idempotency_key, cast(gen_random_uuid() as text));
    insert into relay_outbox (type, payload, tenant, idempotency_key, ordering_key, subject, created_at)
    values (concat(type, ';channels=' || nullif(array_to_string(channels, ','), ''),
        ';schema=' || version), payload, tenant, idempotency_key, ordering_key, subject, now());
    return idempotency_key;
end
$_$;
CREATE FUNCTION public.relay_enqueue(type text, payload text, tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
    return relay_enqueue(type, convert_to(payload, 'UTF8'),
        tenant, idempotency_key, ordering_key, subject, schema, envelope, "timestamp");
end
$$;
CREATE FUNCTION public.relay_enqueue(type text, payload anyelement, channels text[], tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
    return relay_enqueue(type, convert_to(cast(to_json(payload) as text), 'UTF8'), channels,
        tenant, idempotency_key, ordering_key, subject, schema, envelope, "timestamp");
end
$$;
CREATE FUNCTION public.relay_enqueue(type text, payload bytea, channels text[], tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $_$
declare
    version text = case when strpos(schema, '/') = 0 then schema else substr(schema, length(type) + 2) end;
    subject_bytes bytea = convert_to(subject, 'UTF8');
    backslash text = chr(92);
    document text;
    utc timestamp = coalesce("timestamp", clock_timestamp()) at time zone interval '0';
begin
    if type is null or length(type) > 256 or type collate "C" !~ '^[A-Za-z0-9_/:.-]+$'
        or type collate "C" ~ '^[.]$|(^|/)[.][.](/|$)' then
        raise invalid_parameter_value using message = 'type must be 1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as ...';
    elsif tenant collate "C" !~ '^acct_[A-Za-z0-9_-]{1,64}$' and (length(tenant) > 256
        or tenant collate "C" !~ '^[!-.0-~]+$' or tenant collate "C" ~ '^acct_|^([*]|[.]|[.][.])$') then
        raise invalid_parameter_value using message = 'tenant must be a tenant''s ID, or a customer''s uid of 1 to 256 visible ASCII characters without spaces or slashes.';
    elsif idempotency_key collate "C" !~ '^[!-~]+$' or length(idempotency_key) > 255 then
        raise invalid_parameter_value using message = 'idempotency_key must be 1 to 255 visible ASCII characters without spaces.';
    elsif ordering_key collate "C" !~ '^[ -~]+$' or ordering_key collate "C" ~ '^ | $'
        or length(ordering_key) > 255 then
        raise invalid_parameter_value using message = 'ordering_key must be 1 to 255 printable ASCII characters without outer spaces.';
    elsif length(subject_bytes, 'UTF8') not between 1 and 255 or subject collate "C" ~ '^ | $' then
        raise invalid_parameter_value using message = 'subject must be 1 to 255 printable characters without outer spaces.';
    elsif version collate "C" !~ '^v[1-9][0-9]{0,8}$'
        or schema collate "C" not in (version, type || '/' || version) then
        raise invalid_parameter_value using message = 'schema must be a version of the event''s own type, such as v1 or invoice.paid/v1.';
    elsif type collate "C" ~ '^relay[.]' and tenant collate "C" !~ '^acct_' then
        raise invalid_parameter_value using message = 'A customer''s event types cannot start with ''relay.'', which is reserved. Use another type.';
    elsif payload is null then
        raise invalid_parameter_value using message = 'payload must be JSON, not SQL''s null.';
    elsif "timestamp" is not null and envelope is not true then
        raise invalid_parameter_value using message = 'timestamp is sent only in an envelope. Add envelope => true.';
    elsif envelope and idempotency_key is not null and "timestamp" is null then
        raise invalid_parameter_value using message = 'With envelope and your own idempotency_key, pass the time of the event as "timestamp".';
    elsif utc < '0001-01-01' or utc >= '10000-01-01' then
        raise invalid_parameter_value using message = 'timestamp must be in the years 1 to 9999.';
    end if;

    if channels is not null then
        if (select count(distinct channel collate "C") > 5
                or bool_or(channel is null or length(channel) > 256 or channel collate "C" !~ '^[A-Za-z0-9_.:-]+$')
            from unnest(channels) as channel) then
            raise invalid_parameter_value using message = 'channels must be up to 5 names of 1 to 256 characters from A-Z a-z 0-9 _ - : and dots.';
        end if;
    end if;

    if subject collate "C" !~ '^[ -~]+$' then
        perform from regexp_matches(encode(subject_bytes, 'hex'), '[0-7].|[cd].{3}|e.{5}|f.{7}', 'g') as hex
        join (values
            ('00', '1f'), ('7f', 'c2a0'), ('c2ad', 'c2ad'), ('d880', 'd885'),
            ('d89c', 'd89c'), ('db9d', 'db9d'), ('dc8f', 'dc8f'), ('e0a290', 'e0a291'),
            ('e0a3a2', 'e0a3a2'), ('e19a80', 'e19a80'), ('e1a08e', 'e1a08e'), ('e28080', 'e2808f'),
            ('e280a8', 'e280af'), ('e2819f', 'e281af'), ('e38080', 'e38080'), ('ee8080', 'efa3bf'),
            ('efb790', 'efb7af'), ('efbbbf', 'efbbbf'), ('efbfb0', 'efbfbb'), ('efbfbe', 'efbfbf'),
            ('f09182bd', 'f09182bd'), ('f091838d', 'f091838d'), ('f09390b0', 'f09390bf'), ('f09bb2a0', 'f09bb2a3'),
            ('f09d85b3', 'f09d85ba'), ('f09fbfbe', 'f09fbfbf'), ('f0afbfbe', 'f0afbfbf'), ('f0bfbfbe', 'f3a083bf'),
            ('f3a087b0', 'f48fbfbf')
        ) as unprintable (low, high) on hex[1] collate "C" between low and high;
        if found then
            raise invalid_parameter_value using message = 'subject must be 1 to 255 printable characters without outer spaces.';
        end if;
    end if;

    if getdatabaseencoding() = 'UTF8' then
        document = convert_from(payload, 'UTF8');
    else
        /* This encoding may lack some characters. Check the UTF-8, then parse a copy with ASCII in their place. */
        perform length(payload, 'UTF8');
        document = replace(replace(replace(replace(encode(payload, 'escape'),
            backslash || backslash, backslash || '134'), backslash || '2', 'x'), backslash || '3', 'x'),
            backslash || '134', backslash);
    end if;
    if json_typeof(cast(document as json)) = 'string' then
        begin
            if json_typeof(cast(cast(document as json) #>> '{}' as json)) in ('object', 'array') then
                raise warning using message = 'The payload of ' || type || ' is a JSON string that contains JSON, so endpoints get a string. Serialize it only once.',
                    hint = 'If you pass JSON text, remove its cast to json or jsonb.';
            end if;
        exception when data_exception or feature_not_supported or program_limit_exceeded then
            null; /* The string is ordinary text. */
        end;
    end if;

    if octet_length(document) - octet_length(replace(replace(document, '[', ''), '{', '')) > 900 then
        /* Keep only the brackets outside strings, then remove the innermost pairs once for each allowed level. */
        document = replace(replace(document, backslash || backslash, ''), backslash || '"', '');
        document = translate(regexp_replace(document collate "C", '"[^"]*"|[^]["{}]+', '', 'g'), '{}', '[]');
        for level in 1..900 loop
            document = replace(document, '[]', '');
            exit when document = '';
        end loop;
        if document <> '' then
            raise invalid_parameter_value using message = 'The payload is nested more than 900 levels deep.';
        end if;
    end if;

    if envelope then
        payload = convert_to('{"type":"' || type || '","timestamp":"'
            || replace(to_char(utc, 'YYYY-MM-DD"T"HH24":"MI":"SS.US'), '.000000', '') || 'Z","data":', 'UTF8')
            || payload || convert_to('}', 'UTF8');
    end if;
    if length(btrim(payload, decode('20090a0d', 'hex'))) > 67108864 then
        raise invalid_parameter_value using message = 'The payload is larger than 64 MiB, which Relay never accepts. Send a link to the data.';
    end if;

    idempotency_key = coalesce(idempotency_key, cast(gen_random_uuid() as text));
    insert into relay_outbox (type, payload, tenant, idempotency_key, ordering_key, subject, created_at)
    values (concat(type, ';channels=' || nullif(array_to_string(channels, ','), ''),
        ';schema=' || version), payload, tenant, idempotency_key, ordering_key, subject, now());
    return idempotency_key;
end
$_$;
CREATE FUNCTION public.relay_enqueue(type text, payload text, channels text[], tenant text DEFAULT NULL::text, idempotency_key text DEFAULT NULL::text, ordering_key text DEFAULT NULL::text, subject text DEFAULT NULL::text, schema text DEFAULT NULL::text, envelope boolean DEFAULT false, "timestamp" timestamp with time zone DEFAULT NULL::timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
begin
    return relay_enqueue(type, convert_to(payload, 'UTF8'), channels,
        tenant, idempotency_key, ordering_key, subject, schema, envelope, "timestamp");
end
$$;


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
INSERT INTO public.relay_inbox VALUES ('seen', '2027-01-10 08:39:19.104228+00');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (2, 'cart.held', '\x7b7d', 'acct_outbox', 'fb39cdf9-e31c-4526-b1ff-c843b7c1fe04', 'cart-2', 'ada', '2027-01-10 08:39:19.116311+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (1, 'invalid on purpose', '\x7b7d', 'acct_outbox', '7c135bfc-78dc-4456-8330-edbb2f9ba48c', 'cart-2', 'ada', '2027-01-10 08:39:19.112289+00', '2027-01-10 08:39:19.233792+00', '400 malformed: Invalid type: an event type must be 1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as `..`.');
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (4, 'cart.opened', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab227d', 'acct_outbox', '687c0e78-fe84-415c-86ce-0ae9e02668ea', 'cart-1', 'ada', '2027-01-10 08:39:19.266111+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (5, 'cart.changed;channels=v1,v2', '\x5b325d', 'acct_outbox', '2a8e7530-a586-41ae-8609-9b30c10a82a4', 'cart-1', 'ada', '2027-01-10 08:39:19.278444+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (6, 'cart.closed;schema=v1', '\x7b7d', 'acct_outbox', '3b5efaf4-adab-41ac-b8d4-c3c7160918b4', 'cart-1', 'ada', '2027-01-10 08:39:19.290442+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (7, 'cart.paid', '\x5b312e302c2020325d', 'acct_outbox', '59ddeeff-c5f8-4dc3-90dc-0181d451099a', 'cart-1', 'ada', '2027-01-10 08:39:19.295823+00', NULL, NULL);
INSERT INTO public.relay_outbox OVERRIDING SYSTEM VALUE VALUES (8, 'cart.paid;channels=v2', '\x5b312e302c2020325d', 'acct_outbox', 'bb771347-17d1-432f-a3b5-b09dbd6bb7af', 'cart-1', 'ada', '2027-01-10 08:39:19.323969+00', NULL, NULL);
SELECT pg_catalog.setval('public.relay_outbox_id_seq', 8, true);
ALTER TABLE ONLY public.relay_inbox
    ADD CONSTRAINT relay_inbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relay_outbox
    ADD CONSTRAINT relay_outbox_pkey PRIMARY KEY (id);
CREATE INDEX relay_outbox_rejected ON public.relay_outbox USING btree (ordering_key) WHERE (rejected_at IS NOT NULL);
