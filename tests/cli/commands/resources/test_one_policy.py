"""Each kind of interface has one policy for an action that loses something, and shows the service's counts."""

import asyncio
import html
import json
import re
from dataclasses import dataclass, field
from typing import get_args

import asyncpg
import httpx
import pytest

from relay.cli.main import main
from relay.services.stakes import Operation
from tests.cli.commands.resources.organization import acme, operator
from tests.cli.conftest import run_on_terminal
from tests.extras.console.harness import Page
from tests.support.asgi import Reply
from tests.support.vendor_requests import signed_request
from tests.support.ways import SOURCE, STAKES, all_ways

__all__ = ["acme", "operator"]

ENDPOINT, VENDOR, TENANT = "endpoints/{endpoint}", "sources/{source}", "tenants/{tenant}"
SETTINGS = "/console/settings"


@dataclass(frozen=True)
class Action:
    """One action in every interface. An interface without a way to take it is None.

    A page is its path and the fields to change. `file` is a configuration, and `pruned` one that omits the resource.
    """

    operation: str
    api: tuple[str, str]
    command: str
    console: tuple[str, dict]
    body: dict = field(default_factory=dict)
    portal: tuple[str, dict] | None = None
    svix: tuple[str, str, dict | None] | None = None
    file: dict | None = None
    pruned: dict | None = None
    bulk: str | None = None
    needs_yes: bool = False


LATEST = {"ordering": "key", "latest_only": True}
ACTIONS = {
    "replace": Action(
        "change_endpoint",
        ("PATCH", ENDPOINT),
        "endpoints update {endpoint} --ordering key --latest-only true",
        (f"/console/{ENDPOINT}/edit", {"ordering": "key", "latest_only": "true"}),
        LATEST,
        file={"endpoints": {"main": {"url": "http://127.0.0.1:9/hook", **LATEST}}},
        bulk="endpoints update --all --ordering key --latest-only true",
    ),
    "disable": Action(
        "disable_endpoint",
        ("POST", f"{ENDPOINT}/disable"),
        "endpoints disable {endpoint}",
        (f"/console/{ENDPOINT}/disable", {}),
        svix=("PATCH", "app/{tenant}/endpoint/main", {"disabled": True}),
    ),
    "delete": Action(
        "remove_endpoint",
        ("DELETE", ENDPOINT),
        "endpoints delete {endpoint}",
        (f"/console/{ENDPOINT}/remove", {}),
        portal=(f"{ENDPOINT}/delete", {}),
        svix=("DELETE", "app/{tenant}/endpoint/main", None),
        pruned={"endpoints": {}},
        needs_yes=True,
    ),
    "delete_source": Action(
        "remove_source",
        ("DELETE", VENDOR),
        "sources delete {source}",
        (f"{SETTINGS}/{VENDOR}/remove", {}),
        pruned={"sources": {}},
        needs_yes=True,
    ),
    "discard": Action(
        "discard_rejections",
        ("DELETE", f"{VENDOR}/rejections"),
        "sources rejections {source} --discard",
        (f"{SETTINGS}/{VENDOR}/rejections/discard", {}),
        needs_yes=True,
    ),
    "delete_customer": Action(
        "remove_tenant",
        ("DELETE", TENANT),
        "customers delete {tenant}",
        (f"{SETTINGS}/{TENANT}/remove", {}),
        svix=("DELETE", "app/{tenant}", None),
        needs_yes=True,
    ),
    "shorten_retention": Action(
        "change_tenant",
        ("PATCH", TENANT),
        "admin tenants update {tenant} --payload-retention 1d",
        (f"{SETTINGS}/{TENANT}/settings", {"payload_retention_seconds": "1 day"}),
        {"payload_retention_seconds": 86_400},
        file={"settings": {"payload_retention_seconds": 86_400}},
        needs_yes=True,
    ),
}


class Backlog:
    """A tenant with three waiting events of one key, and a request that its source has kept for two days."""

    def __init__(self, acme, dsn, action, *, in_customer):
        self.acme, self.action = acme, action
        endpoint = acme.add(None if in_customer else acme.id, when_disabled="skip", uid="main")
        self.tenant = endpoint["tenant"]
        for _ in range(3):
            headers = {"relay-tenant": self.tenant, "relay-ordering-key": "k"}
            acme.http.post("/v1/events", json={"type": "paid"}, headers=headers).raise_for_status()
        self.source = acme.call("POST", "sources", self.tenant, name="code", provider="github", secret="right")
        self.reject_request()
        asyncio.run(_age_requests(dsn, self.tenant))
        self.ids = {"endpoint": endpoint["id"], "source": self.source["id"], "tenant": self.tenant}
        self.key = acme.shell.environment["RELAY_API_KEY"]
        self.before = self.state()
        target = self.fill("/".join(action.api[1].split("/")[1:2]))
        planned = {"operation": action.operation, "id": target, "body": action.body}
        stakes = self.request("POST", "/v1/stakes", json=planned).json()["stakes"]
        self.losses = [stake["text"] for stake in stakes if stake["is_loss"]]
        assert self.losses

    def reject_request(self, number=0):
        headers = {
            "x-hub-signature-256": "sha256=" + "0" * 64,
            "x-github-event": "push",
            "x-github-delivery": str(number),
        }
        assert self.acme.http.post(self.source["ingest_url"], json={"n": number}, headers=headers).status_code == 401

    def fill(self, template):
        return template.format(**self.ids)

    def request(self, method, path, **options):
        return self.acme.http.request(method, path, headers={"authorization": f"Bearer {self.key}"}, **options)

    def state(self):
        """Return what the actions change, and None for whatever is gone."""
        reads = {
            ENDPOINT: ("state", "latest_only"),
            f"{VENDOR}/rejections": ("total",),
            TENANT: ("payload_retention_seconds",),
        }
        found = {path: self.request("GET", f"/v1/{self.fill(path)}").json() for path in reads}
        return {name: found[path].get(name) for path, names in reads.items() for name in names}

    def assert_shown(self, text):
        assert all(loss in " ".join(text.split()) for loss in self.losses), text

    def assert_asked(self, text):
        self.assert_shown(text)
        assert self.state() == self.before


async def _age_requests(dsn, tenant, days=2):
    connection = await asyncpg.connect(dsn)
    try:
        await connection.execute(
            "update rejections set received_at = now() - make_interval(days => $2) where tenant = $1", tenant, days
        )
    finally:
        await connection.close()


def api(backlog, _):
    method, path = backlog.action.api
    response = backlog.request(method, f"/v1/{backlog.fill(path)}", json=backlog.action.body or None).raise_for_status()
    backlog.assert_shown(
        " ".join(response.json()["warnings"] if response.content else response.headers.get_list("relay-warning"))
    )


def svix(backlog, _):
    method, path, body = backlog.action.svix
    response = backlog.request(method, f"/api/v1/{backlog.fill(path)}", json=body).raise_for_status()
    backlog.assert_shown(" ".join(response.headers.get_list("relay-warning")))


def _on_terminal(backlog, *args):
    backlog.assert_asked(run_on_terminal(backlog.acme.shell, *args, typed=b"n\n", columns=1000))
    run_on_terminal(backlog.acme.shell, *args, typed=b"y\n")


def _in_script(backlog, *args):
    if backlog.action.needs_yes:
        assert backlog.acme.shell.run(*args).returncode == 2
        assert backlog.state() == backlog.before
        args = (*args, "--yes")
    done = backlog.acme.shell.run(*args)
    assert done.returncode == 0, done.stderr
    backlog.assert_shown(done.stderr.decode())


def _write(directory, config):
    (directory / "relay.json").write_text(json.dumps(config))
    return str(directory / "relay.json")


def terminal(backlog, _):
    _on_terminal(backlog, *backlog.fill(backlog.action.command).split())


def script(backlog, _):
    _in_script(backlog, *backlog.fill(backlog.action.command).split())


def bulk(backlog, _):
    backlog.assert_asked(backlog.acme.run(f"{backlog.action.bulk} --dry-run")[1])
    _on_terminal(backlog, *backlog.action.bulk.split())


def apply_on_terminal(backlog, directory):
    _on_terminal(backlog, "apply", _write(directory, backlog.action.file))


def apply_in_script(backlog, directory):
    _in_script(backlog, "apply", _write(directory, backlog.action.file))


def _form(response, path, having=""):
    """Return the fields of the page's form that posts to `path`, and has any field `having`."""
    forms = re.findall(rf'<form[^>]* action="{re.escape(path)}(?:\?[^"]*)?".*?</form>', response.text, re.DOTALL)
    (form,) = (each for each in forms if f'name="{having}' in each)
    page = Page(Reply(response.status_code, {}, form.encode(), ()))
    return page.form(page.values("name")[0]) | dict.fromkeys(re.findall(r'name="(confirmed)"', form), "yes")


def _sign_in(backlog, browser):
    path = "/console/sign-in"
    browser.post(path, data=_form(browser.get(path), path) | {"key": backlog.key})


def _open_question(backlog, browser):
    """Sign in, and return the path of the action and the page that asks about it."""
    _sign_in(backlog, browser)
    path, fields = backlog.fill(backlog.action.console[0]), backlog.action.console[1]
    if "/tenants/" not in path:
        browser.params = {"tenant": backlog.tenant}
    page = browser.get(re.sub(r"(sources/\w+)/.*", r"\1", re.sub(r"(tenants/\w+)/.*", r"\1/settings", path)))
    if fields or "/tenants/" in path:
        page = browser.post(path, data=_form(page, path) | fields)
    return path, page


def _browser(backlog):
    return httpx.Client(base_url=backlog.acme.http.base_url, trust_env=False, timeout=30, follow_redirects=True)


def console(backlog, _):
    with _browser(backlog) as browser:
        path, page = _open_question(backlog, browser)
        backlog.assert_asked(html.unescape(page.text))
        browser.post(path, data=_form(page, path)).raise_for_status()


def portal(backlog, _):
    token = backlog.request("POST", f"/v1/tenants/{backlog.tenant}/portal-sessions", json={}).json()["token"]
    path = f"/portal/{backlog.acme.id}/{backlog.fill(backlog.action.portal[0])}"
    headers = {"authorization": f"Bearer {token}"}
    backlog.assert_asked(html.unescape(backlog.acme.http.get(path, headers=headers).text))
    assert backlog.acme.http.post(path, headers=headers, data={"confirmed": "yes"}).status_code == 303


DRIVERS = {
    api: "api",
    terminal: "command",
    script: "command",
    console: "console",
    portal: "portal",
    svix: "svix",
    bulk: "bulk",
    apply_on_terminal: "file",
    apply_in_script: "file",
}
AFTERWARD = {
    "replace": {"latest_only": True},
    "disable": {"state": "disabled"},
    "delete": {"state": None, "latest_only": None},
    "delete_source": {"total": None},
    "discard": {"total": 0},
    "delete_customer": {"state": None, "latest_only": None, "total": None},
    "shorten_retention": {"payload_retention_seconds": 86_400, "total": 0},
}
CELLS = [(name, driver) for name, action in ACTIONS.items() for driver, way in DRIVERS.items() if getattr(action, way)]


@pytest.mark.parametrize(("name", "driver"), CELLS)
def test_every_interface_shows_the_loss_and_has_the_same_effect(acme, shared_dsn, tmp_path, name, driver):
    backlog = Backlog(acme, shared_dsn, ACTIONS[name], in_customer=DRIVERS[driver] != "file")
    driver(backlog, tmp_path)
    assert backlog.state() == backlog.before | AFTERWARD[name]


@pytest.mark.parametrize("name", [name for name, action in ACTIONS.items() if action.pruned])
def test_a_prune_refuses(acme, shared_dsn, tmp_path, name):
    backlog = Backlog(acme, shared_dsn, ACTIONS[name], in_customer=False)
    acme.call("POST", backlog.fill(f"{ENDPOINT}/pause"), acme.id)  # A prune would wait for an active endpoint.
    before = backlog.state()
    _, error = acme.run(f"apply {_write(tmp_path, backlog.action.pruned)} --prune --yes", code=1)
    assert {"delete": "3 waiting events", "delete_source": "1 rejected request"}[name] in error
    assert backlog.state() == before


def test_a_prune_keeps_notice_recipients(acme, tmp_path):
    recipient = acme.call("POST", "notices/recipients", acme.id, target="http://127.0.0.1:9/notices")
    acme.add(acme.id)
    acme.run(f"apply {_write(tmp_path, {'endpoints': {}})} --prune")
    assert [each["id"] for each in acme.call("GET", "endpoints", acme.id)["data"]] == [recipient["endpoint_id"]]


@pytest.mark.parametrize("name", ["delete_source", "discard", "delete_customer"])
@pytest.mark.parametrize("has_expiry", [False, True])
def test_a_confirmation_spares_the_requests_that_it_did_not_show(acme, shared_dsn, name, has_expiry):
    backlog = Backlog(acme, shared_dsn, ACTIONS[name], in_customer=True)
    with _browser(backlog) as browser:
        path, page = _open_question(backlog, browser)
        if has_expiry:
            asyncio.run(_age_requests(shared_dsn, backlog.tenant, days=60))
        backlog.reject_request(1)
        asked_again = browser.post(path, data=_form(page, path))
        stale = f"/v1/{backlog.fill(backlog.action.api[1])}?kept_version={_form(page, path)['kept']}"
        assert backlog.request("DELETE", stale).status_code == 412
        assert backlog.state() == backlog.before | {"total": 1 if has_expiry else 2}
        browser.post(path, data=_form(asked_again, path)).raise_for_status()
    assert backlog.state() == backlog.before | AFTERWARD[name]


@pytest.mark.parametrize("name", ["delete_source", "discard", "delete_customer"])
def test_a_page_offers_to_cover_later_requests_once_they_have_changed(acme, shared_dsn, name):
    backlog = Backlog(acme, shared_dsn, ACTIONS[name], in_customer=True)
    with _browser(backlog) as browser:
        path, page = _open_question(backlog, browser)
        assert 'name="covers_later"' not in page.text
        backlog.reject_request(1)
        asked_again = browser.post(path, data=_form(page, path))
        backlog.reject_request(2)
        browser.post(path, data=_form(asked_again, path, "covers_later") | {"covers_later": "yes"}).raise_for_status()
    assert backlog.state() == backlog.before | AFTERWARD[name]


@pytest.mark.parametrize("name", ["delete_source", "discard", "delete_customer"])
@pytest.mark.parametrize("last_answer", ["all", "abort"])
def test_a_terminal_offers_to_cover_later_requests_once_they_have_changed(
    acme, shared_dsn, monkeypatch, name, last_answer
):
    backlog = Backlog(acme, shared_dsn, ACTIONS[name], in_customer=True)
    answers = [last_answer, "these", True]

    def answer_after_another_request(*_, **__):
        backlog.reject_request(len(answers))
        return answers.pop()

    monkeypatch.setattr("relay.cli.input.stdin.is_interactive", lambda: True)
    monkeypatch.setattr("click.confirm", answer_after_another_request)
    monkeypatch.setattr("click.prompt", answer_after_another_request)
    for variable in ("RELAY_URL", "RELAY_API_KEY"):
        monkeypatch.setenv(variable, acme.shell.environment[variable])
    exit_code = main(backlog.fill(backlog.action.command).split())
    assert (answers, exit_code) == ([], 0 if last_answer == "all" else 1)
    assert backlog.state() == backlog.before | (AFTERWARD[name] if last_answer == "all" else {"total": 4})


def test_a_bulk_preview_adds_up_equal_losses(acme, shared_dsn):
    for _ in range(2):
        backlog = Backlog(acme, shared_dsn, ACTIONS["replace"], in_customer=True)
    assert "2 undelivered events" in backlog.losses[0]
    assert "4 undelivered events" in acme.run(f"{backlog.action.bulk} --dry-run")[1]


def _leave_event(backlog, secret):
    """Give the source a paused handler with one waiting event."""
    handler = backlog.request("PATCH", backlog.fill(f"/v1/{VENDOR}"), json={"forward_to": "http://127.0.0.1:9/code"})
    path = f"endpoints/{handler.raise_for_status().json()['endpoint']['id']}"
    backlog.acme.call("POST", f"{path}/pause", backlog.tenant)
    request = signed_request("github", backlog.source["ingest_url"], secret=secret)
    backlog.acme.http.post(request.url, headers=request.headers, content=request.body).raise_for_status()


def _sources(backlog):
    return {each["name"]: each for each in backlog.acme.call("GET", "sources", backlog.tenant)["data"]}


def _replaced_source(acme, dsn):
    backlog = Backlog(acme, dsn, ACTIONS["delete_source"], in_customer=False)
    _leave_event(backlog, "right")
    acme.call("DELETE", backlog.fill(VENDOR), acme.id)
    return backlog


def _losses(backlog, operation, target="", **body):
    stakes = backlog.acme.call("POST", "stakes", backlog.tenant, operation=operation, id=target, body=body)["stakes"]
    return {stake["text"]: stake["count"] for stake in stakes if stake["is_loss"]}


@pytest.mark.parametrize("way", ["terminal", "apply", "script"])
def test_recreating_a_source_with_another_secret_shows_the_loss(acme, shared_dsn, tmp_path, way):
    backlog = _replaced_source(acme, shared_dsn)
    assert not _losses(backlog, "create_source", name="code", provider="github", secret="right")
    ((loss, count),) = _losses(backlog, "create_source", name="code", provider="github", secret="other").items()
    assert count == 1
    (tmp_path / "secret").write_text("other")
    args = f"sources create code --provider github --secret-file {tmp_path}/secret".split()
    if way == "apply":
        args = ["apply", _write(tmp_path, {"sources": {"code": {"provider": "github", "secret": "other"}}})]
    if way == "script":
        assert loss in acme.shell.run(*args).stderr.decode()
    else:
        assert loss in run_on_terminal(acme.shell, *args, typed=b"n\n", columns=1000)
        assert "code" not in _sources(backlog)
        run_on_terminal(acme.shell, *args, typed=b"y\n")
    assert "code" in _sources(backlog)


@pytest.mark.parametrize("way", ["update", "rotate-secret", "setup"])
def test_a_recreated_sources_first_secret_asks_first(acme, shared_dsn, tmp_path, way):
    backlog = _replaced_source(acme, shared_dsn)
    source = acme.call("POST", "sources", acme.id, name="code", provider="github")
    (loss,) = _losses(backlog, "change_source", source["id"], secret="other")
    (tmp_path / "secret").write_text("other")
    with _browser(backlog) as browser:
        _sign_in(backlog, browser)
        path = f"{SETTINGS}/sources/{source['id']}/setup"
        page = browser.get(path)
        for typed, has_secret in ((b"n\n", False), (b"y\n", True)):
            if way == "setup":
                page = browser.post(path, data=_form(page, path, having="secret") | {"secret": "other"})
                shown = html.unescape(page.text)
            else:
                args = ("sources", way, "code", "--secret-file", str(tmp_path / "secret"))
                shown = run_on_terminal(acme.shell, *args, typed=typed, columns=1000)
            assert loss in shown
            assert _sources(backlog)["code"]["has_secret"] is has_secret


@pytest.mark.parametrize("choice", [{}, {"revoke": "on"}])
def test_the_console_asks_before_taking_over_a_customers_secret(acme, shared_dsn, choice):
    acme.call("PATCH", f"tenants/{acme.id}", acme.id, restrict_customer_keys=True)
    backlog = Backlog(acme, shared_dsn, ACTIONS["delete_source"], in_customer=True)
    own_key = acme.shell_in(backlog.tenant).environment["RELAY_API_KEY"]
    _leave_event(backlog, "right")
    headers = {"authorization": f"Bearer {own_key}"}
    acme.http.patch(backlog.fill(f"/v1/{VENDOR}"), json={"secret": "own"}, headers=headers).raise_for_status()
    (loss,) = _losses(backlog, "change_source", backlog.source["id"], secret="ours")
    with _browser(backlog) as browser:
        _sign_in(backlog, browser)
        browser.params = {"tenant": backlog.tenant}
        path = backlog.fill(f"{SETTINGS}/{VENDOR}/secret")
        fields = _form(browser.get(path.removesuffix("/secret")), path)
        fields.pop("revoke", None)
        asked = browser.post(path, data=fields | choice | {"secret": "ours"})
        assert loss in html.unescape(asked.text)
        assert _form(asked, path)["seen"] == fields["seen"]
        browser.post(path, data=_form(asked, path) | {"secret": "ours"}).raise_for_status()
        assert _form(browser.get(path.removesuffix("/secret")), path)["seen"] != fields["seen"]


def test_the_svix_api_reports_the_events_that_a_new_script_fails(acme, shared_dsn):
    backlog = Backlog(acme, shared_dsn, ACTIONS["replace"], in_customer=True)
    script = {"code": "function handler(webhook) { throw new Error('no'); }", "enabled": True}
    planned = {"operation": "change_endpoint", "id": backlog.ids["endpoint"], "body": {"transformation": script}}
    (stake,) = backlog.request("POST", "/v1/stakes", json=planned).json()["stakes"]
    response = backlog.request("PATCH", backlog.fill("/api/v1/app/{tenant}/endpoint/main/transformation"), json=script)
    assert stake["count"] == 3
    assert stake["text"] in response.headers.get_list("relay-warning")


def test_a_terminal_does_not_ask_about_an_edit_that_loses_nothing(acme, shared_dsn):
    backlog = Backlog(acme, shared_dsn, ACTIONS["replace"], in_customer=True)
    run_on_terminal(acme.shell, "endpoints", "update", backlog.ids["endpoint"], "--max-age", "1h", typed=b"n\n")
    assert acme.call("GET", backlog.fill(ENDPOINT), backlog.tenant)["max_age_seconds"] == 3600


def test_every_use_case_command_and_route_has_a_row():
    assert sorted(STAKES) == sorted(all_ways())
    assert set(",".join(STAKES.values()).split(",")) == {*get_args(Operation), "apply", "named", "-"}


@pytest.mark.parametrize("name", [name for name, action in ACTIONS.items() if not action.body])
@pytest.mark.parametrize(("interface", "prefix"), [("portal", "/portal/"), ("svix", "/api/v1/")])
def test_an_interface_without_a_driver_has_no_such_way(name, interface, prefix):
    action = ACTIONS[name]
    has_way = any(prefix in way and action.operation in stakes.split(",") for way, stakes in STAKES.items())
    assert has_way == bool(getattr(action, interface))


def test_only_services_compute_stakes():
    users = {
        path.relative_to(SOURCE)
        for path in SOURCE.rglob("*.py")
        if re.search(r"\bat_stake\b|\bStake\(|import lockouts|wording\.lockouts import", path.read_text())
    }
    outside_services = {path.as_posix() for path in users if "services" not in path.parts}
    assert outside_services == {"wording/stakes.py", "wording/lockouts.py"}
