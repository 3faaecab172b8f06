"""Strategies for requests that Svix's server accepts. They follow its validation rules, and import nothing from Relay.

They leave out reserved names, and stop at sizes far above real use where Svix has no limit.
"""

import json
import string
from base64 import b64encode
from datetime import timedelta, timezone
from urllib.parse import quote

from hypothesis import strategies as st

ALPHANUMERIC = string.ascii_letters + string.digits


def texts(alphabet, longest, shortest=0):
    """Draw short text, or text of exactly the longest length."""
    repeated = st.text(alphabet, min_size=1, max_size=5).map(lambda unit: (unit * longest)[:longest])
    return st.text(alphabet, min_size=shortest, max_size=12) | repeated


def prose(longest, shortest=0):
    return texts(st.characters(min_codepoint=9, codec="utf-8"), longest, shortest)


def body(required, **nullable):
    """Draw an object. Each of the other fields can be absent or null."""
    return st.fixed_dictionaries(required, optional={name: each | st.none() for name, each in nullable.items()})


def uids(id_prefix):
    prefixed = st.tuples(st.sampled_from(["acct_", "", "app_", "ep_", "msg_", "rcp_"]), names).map("".join)
    return prefixed.map(lambda uid: uid[:256]).filter(lambda uid: not uid.startswith(id_prefix))


def channels(most):
    """Draw a set, which may repeat its members."""
    return st.builds(list.__mul__, st.lists(names, min_size=1, max_size=most), st.sampled_from([1, 11]))


names = (texts(ALPHANUMERIC + "-_.", 256, 1) | texts("a.-", 256, 1)).filter(
    lambda name: name not in (".", "..") and not name.startswith("relay.")
)
rates = st.integers(1, 65_535)
metadata = st.one_of(
    st.dictionaries(prose(150), prose(20), max_size=3),
    st.sampled_from([{"": "v" * 4089}, {"k" * 4089: ""}, dict.fromkeys(map(str, range(450)), "")]),
).filter(lambda value: len(json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()) <= 4096)
secrets = st.binary(min_size=24, max_size=75).map(lambda key: f"whsec_{b64encode(key).decode()}")
documents = st.dictionaries(st.text(max_size=5), st.none() | st.integers() | st.text(max_size=5), max_size=3)
schemas = st.dictionaries(prose(20), st.booleans() | documents.map(lambda each: {"examples": [each]}), max_size=2)

_header_names = texts(string.ascii_lowercase + "019!#$%&'*+.^_`|~-", 200).map("x-my-{}".format)
_header_text = st.characters(min_codepoint=32, codec="utf-8", exclude_characters="\x7f*", include_characters="\t")
headers = st.one_of(
    st.dictionaries(_header_names, texts(_header_text, 1024) | st.just("v" * 4096), min_size=1, max_size=5),
    st.just({f"x-my-{number}": " é " for number in range(60)}),
)

applications = body(
    {"name": prose(500, 1) | st.just("n" * 2000), "uid": uids("app_")}, metadata=metadata, rateLimit=rates
)
event_types = body({"name": names, "description": prose(20_000)}, schemas=schemas, featureFlag=names)
endpoints = body(
    {"description": prose(10_000)},
    uid=uids("ep_"),
    channels=channels(10),
    metadata=metadata,
    secret=secrets,
    throttleRate=rates,
    version=rates,
)
messages = body({"payload": documents, "payloadRetentionPeriod": st.integers(1, 90)}, eventId=uids("msg_"))
portal_sessions = body({"featureFlags": st.lists(names, max_size=3)}, application=applications)
rotations = body({}, key=secrets, gracePeriodSeconds=st.integers(0, 604_800))

credentials = st.tuples(prose(30, 1), prose(30)) | st.none()


@st.composite
def urls(draw, port, user_and_password):
    """Draw one of the many ways to write a URL of the loopback receiver's `/ok`."""
    tail = texts(st.characters(codec="utf-8", exclude_characters="#&*"), 100) | st.just("q" * 7000)
    parts = (
        st.sampled_from(["http://", " HTTP://", "http:/", "http:\\\\", "ht\ttp:///"]),
        st.just(":".join(quote(each, "@") for each in user_and_password or ()) + "@" * bool(user_and_password)),
        st.sampled_from(["127.0.0.1", "127.0.0.1.", "127\u30020.0.1", "%3127.0.0.1"]),
        st.sampled_from([f":{port}", f":0{port}"]),
        st.sampled_from(["/ok", "/a b/../ok", "/./ok", "/../é/%2E%2e/ok", "\\ok"]),
        tail.map("?note={}".format) | st.just(""),
        st.sampled_from(["", "#", "#part ?/..", "\n"]),
    )
    return "".join(map(draw, parts))


def timestamps(times):
    zones = st.integers(-1439, 1439).map(lambda minutes: timezone(timedelta(minutes=minutes)))
    forms = st.sampled_from(["%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%d %H:%M:%S.%f123 %z", "%Y-%m-%dt%H:%M:60%z"])
    return st.builds(lambda time, zone, form: time.astimezone(zone).strftime(form), times, zones, forms)


_bounds = st.sampled_from(
    ["0000-01-01T00:00:00Z", "0001-01-01T00:00:00+14:00", "2024-2-9 1:02:03 UTC", "9999-12-31T23:59:59.9999999-08:00"]
)
list_queries = st.fixed_dictionaries(
    {},
    optional={
        "limit": st.integers(0, 250),
        "order": st.sampled_from(["ascending", "descending"]),
        "channel": names,
        "event_types": st.lists(names, min_size=1, max_size=3),
        "before": _bounds,
        "after": _bounds,
        "status": st.integers(0, 3),
        "status_code_class": st.sampled_from(range(0, 600, 100)),
        "with_content": st.sampled_from(["true", "false"]),
        "include_archived": st.sampled_from(["true", "false"]),
        "archive_status": st.sampled_from(["active", "archived", "all"]),
    },
)
