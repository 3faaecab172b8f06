"""Sample fields of endpoints and sources, and a deeply nested payload."""

BOT = "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
TELEGRAM = {"url": "telegram://42", "secret": BOT}
DEEP = b'{"n":1,"deep":%b%b}' % (b"[" * 200_000, b"]" * 200_000)
FILTER = {"data": {"n": 1}}
GITHUB = {"provider": "github", "secret": "a long enough webhook secret"}
HANDLERS = {
    "linked": {"source": "gh"},
    "implied": {"signature": "github", "secret": GITHUB["secret"]},
    "filtered": {"filter": {"metadata": {"source": "gh"}}, "wildcard_sources": ["gh"]},
    "typed": {"event_types": ["github.*"]},
    "notices": {"event_types": ["relay.notice"]},
}
