"""Export and apply a configuration through the API."""

URL = "https://example.com/hooks"
SECRET = "whsec_" + "QUJD" * 8
ENDPOINTS = {
    "http": {"url": f"{URL}?token=hunter", "secret": SECRET, "headers": {"Authorization": "hunter"}},
    "plain": {"url": URL, "headers": {"X-Word": "hunter"}},
    "oauth": {
        "url": URL,
        "oauth2": {"token_url": URL, "client_id": "relay", "client_secret": "hunter", "params": {"a": "hunter"}},
    },
    "path": {
        "url": f"{URL}/hunter/4f9a1c77e2?a=b",
        "oauth2": {"token_url": "https://example.com/key/hunter", "client_id": "relay", "client_secret": "hunter"},
    },
    "tuned": {
        "url": URL,
        "retry": {"base_seconds": 2},
        "filter": {"data": {"a": 1.0, "b": 1e22}},
        "max_in_flight": None,
    },
    "pull": {"transport": "pull", "url": None},
    "chat": {"url": "telegram://-100123", "secret": "123456:hunter" + "A" * 29},
}


async def apply(harness, config, **options):
    """Apply a configuration, and return its changes or its errors' pointers. A dry run must predict them."""
    before = await harness.count("audit")
    dry = (await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run": True, **options})).json()
    assert await harness.count("audit") == before
    real = (await harness.send("POST", "/v1/config/apply", {"config": config, **options})).json()
    assert (real.get("changes"), real.get("errors")) == (dry.get("changes"), dry.get("errors"))
    assert await harness.count("audit") == before + len(real.get("changes", ()))
    assert not any(secret in str(real) for secret in ("hunter", SECRET))
    if "errors" in real:
        return [each["pointer"] for each in real["errors"]]
    return [" ".join((each["action"], *each["path"])) for each in real["changes"]]


async def export(harness):
    return (await harness.get("/v1/config")).json()


async def wait_until_blocked(task, holder):
    blocked = "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))"
    while not await holder.fetch(blocked):
        assert not task.done()


async def forget_applies(harness):
    """Make the fields and secrets look as if no apply had recorded them."""
    await harness.sql("update endpoints set applied_fields = '{}'")
    await harness.sql("update sources set applied_fields = '{}'")
    await harness.sql("update tenants set applied_fields = '{}'")
    await harness.sql("delete from secrets where id = applied_secrets_id(id)")
