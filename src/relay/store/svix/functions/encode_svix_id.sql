-- Format a number, given in hexadecimal digits, as an ID of the Svix-compatible API. See relay.domain.svix.ids.
create or replace function encode_svix_id(p_prefix text, p_hex text) returns text language plpgsql immutable strict as $$
declare
    alphabet constant text := '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
    bytes bytea := decode(replace(p_hex, '-', ''), 'hex');
    number numeric := 0;
    digits text := '';
begin
    for place in 0 .. length(bytes) - 1 loop
        number := number * 256 + get_byte(bytes, place);
    end loop;
    for place in 1 .. 27 loop
        digits := substr(alphabet, mod(number, 62)::integer + 1, 1) || digits;
        number := div(number, 62);
    end loop;
    return p_prefix || digits;
end $$;
