"""List the spellings of a URL that Twilio may have signed.

Twilio signs the URL as it was configured, and can then escape or reorder its query. Its products also differ in
whether they sign the port. All spellings have the same parameters and values as the request.
"""

import re
from collections.abc import Iterator
from itertools import chain, permutations, product
from urllib.parse import quote, unquote, unquote_to_bytes

MAX_RESPELLED_QUERY_BYTES = 2_048

# Matches the start of "https://example.com:8443/path", and captures the scheme, the host and any port.
_ORIGIN = re.compile(r"(https?)://([^/]*?)(:\d+)?(?=/)")
# The characters that three kinds of encoder leave unescaped, from the most lenient to the strictest. `&` and `%` are
# never among them, because unescaping those would change the parameters.
_UNESCAPED = ("!$'()*+,/:;=?@[]{|}", "!'()*", "")


def spellings(url: str) -> Iterator[bytes]:
    """Yield the likeliest spellings first. There can be very many, so the caller must stop early."""
    base, question_mark, query = url.partition("?")
    bases = _with_and_without_port(base)
    for spelled_query in chain([query], _other_queries(query)):
        for spelled_base in bases:
            yield f"{spelled_base}{question_mark}{spelled_query}".encode()


def _other_queries(query: str) -> Iterator[str]:
    """Yield the query with other escaping, then in other orders, and then with the escaping mixed between fields."""
    if not 0 < len(query) <= MAX_RESPELLED_QUERY_BYTES:
        return
    # An escaping is a tuple of the query's "name=value" fields, all written in one style.
    sent = tuple(query.split("&"))
    escaped = [tuple(_escape(field, safe) for field in sent) for safe in _UNESCAPED]
    with_plus = [tuple(field.replace("%20", "+") for field in fields) for fields in escaped]
    most_lenient, strictest = escaped[0], escaped[-1]
    unescaped = tuple(map(_unescape, most_lenient))
    escapings = dict.fromkeys([sent, *escaped, *with_plus, unescaped])  # The dict removes duplicates.
    # Group the fields' indexes by name. A repeated parameter's values move together, because their order has a meaning.
    indexes_by_name: dict[str, list[int]] = {}
    for index, field in enumerate(strictest):
        indexes_by_name.setdefault(field.partition("=")[0], []).append(index)
    name_orders = chain([sorted(indexes_by_name), reversed(indexes_by_name)], permutations(indexes_by_name))
    yield from map("&".join, escapings)
    for names in name_orders:
        indexes = [index for name in names for index in indexes_by_name[name]]
        for fields in escapings:
            yield "&".join([fields[index] for index in indexes])
    # An application may have escaped only some of the values.
    spellings_by_field = [dict.fromkeys(variants) for variants in zip(*escapings, strict=True)]
    yield from map("&".join, product(*spellings_by_field))


def _escape(field: str, safe: str) -> str:
    """Escape a "name=value" field again, leaving the characters in `safe` as they are."""
    name, equals, value = field.replace("+", " ").partition("=")
    return quote(unquote_to_bytes(name), safe.replace("=", "")) + equals + quote(unquote_to_bytes(value), safe)


def _unescape(field: str) -> str:
    """Restore spaces and non-ASCII text, but keep the escapes of `%`, `&` and `=`."""
    # Escaping those three a second time makes them survive `unquote`.
    return unquote(re.sub("%(25|26|3D)", r"%25\1", field))


def _with_and_without_port(url: str) -> tuple[str, ...]:
    origin = _ORIGIN.match(url)
    if origin is None:
        return (url,)
    scheme, host, port = origin.groups()
    other_port = "" if port else {"http": ":80", "https": ":443"}[scheme]
    return url, f"{scheme}://{host}{other_port}{url[origin.end() :]}"
