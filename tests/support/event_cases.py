"""Events and payloads at the edges of the rules that Relay applies to every event."""

import json

TEXTS = [
    *(form.format(each) for each in [*map(chr, range(128)), *"ë\xa0\u200b😀\ud800٣"] for form in ("{}", "a{}b", "a{}")),
    *("x" * length for length in (0, 128, 129, 255, 256, 257)),
    *(" a", ".a", "..", "...", "a..b", "😀" * 255, "relayx", 1, True),
    *("acct_" + rest for rest in ("", "a", "a.b", "x" * 64, "x" * 65)),
]
SCHEMAS = ["", "s", "v1", "v0", "v1\n", "/v1", "t/v1", "s.v1"]
SCHEMAS += [f"s/{v}" for v in ("v1", "v0", "v01", "V1", "v1\n", "v٣", "v1000000000")]
PAYLOADS = [
    *(b"", b" ", b"null", b" 1\n", b"NaN", b"01", b"1e999", b"9" * 5000, b"[1,]", b'{"a":1,"a":2}', b"\xef\xbb\xbf1"),
    *(b'"\\ud800"', b'"\\u0000"', b'"\n"', b'"\xff"', b'"\xed\xa0\x80"', b'"\\x"', "1".encode("utf-16")),
    *(each.encode() for each in ('"😀"', "é1", '"\\é"', '"\\\\é"', '"\\\\303"', '"\\303"', '"\\134"', '"\\u00é"')),
    *(b"[" * depth + b"]" * depth for depth in (500, 900, 500_000)),
    *(json.dumps([each] * 1000).encode() for each in ({"a": [{}]}, '"[', ["\\", "{é"])),
    b"1\0",
]
EVENTS = [
    *({name: text} for name in ("type", "tenant", "idempotency_key", "ordering_key", "subject") for text in TEXTS),
    *({"type": "relay.x", "tenant": tenant} for tenant in ("a", "acct_a")),
    *({"type": "s", "schema": schema} for schema in SCHEMAS),
    *({"channels": [text]} for text in TEXTS),
    *({"channels": each} for each in ("v1", None, [], [None], [*"abcde"], [*"abcdea"], [*"abcdef"])),
]
