"""The ways to edit a source or an endpoint. Each edit returns the warnings that its user sees.

`kind` is `sources` or `endpoints`. `supports` says whether an interface offers an action with these fields.
"""

import json
import re
from html.parser import HTMLParser

from tests.cli.conftest import Shell


class Api:
    warns_about = ("sources", "endpoints")

    def __init__(self, tenant):
        self.tenant = tenant

    def supports(self, _action, _kind, _fields):
        return True

    def create(self, kind, item, fields):
        return self.tenant.call("POST", f"/v1/{kind}", {"name": item.name, **fields}).json()["warnings"]

    def update(self, kind, item, fields):
        return self.tenant.call("PATCH", f"/v1/{kind}/{item.id}", fields).json()["warnings"]

    def delete(self, kind, item, _):
        return self.tenant.call("DELETE", f"/v1/{kind}/{item.id}").headers.get_list("relay-warning")


class Cli(Api):
    def create(self, kind, item, fields):
        return self._run(kind, "create", f"--name={item.name}" if kind == "endpoints" else item.name, **fields)

    def update(self, kind, item, fields):
        return self._run(kind, "update", item.name, **fields)

    def delete(self, kind, item, _):
        return self._run(kind, "delete", item.name, "--yes")

    def _run(self, *args, **fields):
        shell = Shell(RELAY_URL=self.tenant.url, RELAY_API_KEY=self.tenant.key, RELAY_TENANT=self.tenant.id)
        flags = [flag for each in fields.items() for flag in _flags(*each)]
        done = shell.run(*args, *flags, stdin=fields.get("secret", "").encode())
        assert done.returncode == 0, done.stderr
        return [line for line in done.stderr.decode().splitlines() if "warning" in line.lower()]


def _flags(name, value):
    flag = name.replace("_", "-")
    if name == "secret":
        return ["--secret-file=-"]
    if isinstance(value, bool):
        return [f"--{flag}" if value else f"--no-{flag}"]
    if not value:
        return [f"--reset={flag}"]
    if isinstance(value, list):
        return [f"--{flag.removesuffix('s')}={each}" for each in value]
    return [f"--{flag}={_text(name, value)}"]


def _text(name, value):
    if name == "metadata":
        return "\n".join(map("=".join, value.items()))
    if isinstance(value, list):
        return "\n".join(value)
    return json.dumps(value) if isinstance(value, dict | bool) else value or ""


class Apply(Api):
    def __init__(self, tenant):
        super().__init__(tenant)
        self._applied = set()

    def create(self, kind, item, fields):
        """Also list the fields of an endpoint that were applied before. Omitting one would reset it."""
        current = self.tenant.call("GET", "/v1/config").json().get(kind, {}).get(item.name, {})
        kept = {name: value for name, value in current.items() if (kind, item.name, name) in self._applied}
        return self._apply({kind: {item.name: kept | fields}})

    update = create

    def delete(self, kind, item, _):
        config = self.tenant.call("GET", "/v1/config").json()
        del config[kind][item.name]
        return self._apply(config, prune=True)

    def _apply(self, config, **options):
        def send(config, **options):
            return self.tenant.call("POST", "/v1/config/apply", {"config": config, **options}).json()

        predicted, made, repeated = (send(config, dry_run=each, **options) for each in (True, False, True))
        for endpoint, entry in config.get("endpoints", {}).items():
            self._applied.update(("endpoints", endpoint, name) for name in entry)
        # Only a saved endpoint can be offered or sent the events that it lacks.
        offer = "`relay recover |`relay events resend |may lack events|this first handler"
        made["warnings"] = [each for each in made["warnings"] if not re.search(offer, each)]
        # An overlap's end depends on the time of the request.
        expected, given = (re.sub(r"until \S+Z", "", str(each["warnings"])) for each in (predicted, made))
        assert (expected, repeated["changes"]) == (given, [])
        brief = self.tenant.call("GET", "/v1/config?brief=true").json()
        assert send(brief, dry_run=True, prune=True, reset_omitted=True)["changes"] == []
        return made["warnings"]


class Svix(Api):
    warns_about = ()  # Its responses have no place for warnings.

    def supports(self, _action, kind, fields):
        has_patterns = any(each != "*" and "*" in each for each in fields.get("event_types", ()))
        return kind == "endpoints" and not has_patterns and fields.keys() <= {"event_types", "channels", "metadata"}

    def update(self, _kind, item, fields):
        body = {
            "filterTypes" if name == "event_types" else name: None if each in ([], ["*"]) else each
            for name, each in fields.items()
        }
        for each in body.get("filterTypes") or ():
            self.tenant.http.put(
                f"/v1/event-types/{each}", json={}, headers=self.tenant.authorization
            ).raise_for_status()
        self._call("PATCH", item, body)

    def delete(self, _kind, item, _):
        self._call("DELETE", item)

    def _call(self, method, item, body=None):
        listed = self.tenant.http.get("/api/v1/app/ada/endpoint", headers=self.tenant.authorization).json()["data"]
        (path,) = (f"/api/v1/app/ada/endpoint/{each['id']}" for each in listed if each["url"] == item.url)
        response = self.tenant.http.request(method, path, json=body, headers=self.tenant.authorization)
        assert response.is_success, response.text


class Page(HTMLParser):
    """A page's warnings, and the values that a browser would submit with each of its forms."""

    def __init__(self, response):
        super().__init__()
        assert response.is_success, response.text
        self.forms, self.warnings = {}, []
        self._form, self._select, self._textarea, self._in_warning = {}, None, None, False
        self.feed(response.text)

    def handle_starttag(self, tag, attrs):
        given = dict(attrs)
        name, is_choice = given.get("name"), given.get("type") in ("checkbox", "radio")
        self._in_warning |= "data-warning" in given
        if tag == "form":
            self._form = self.forms[given.get("action", "").partition("?")[0]] = {}
        elif tag == "input" and name and "disabled" not in given and ("checked" in given or not is_choice):
            self._form.setdefault(name, []).append(given.get("value", "on" if is_choice else ""))
        elif tag == "textarea":
            self._textarea, self._form[name] = name, ""
        elif tag == "select":
            self._select = name
        elif tag == "option" and self._select and ("selected" in given or self._select not in self._form):
            self._form[self._select] = given.get("value", "")

    def handle_endtag(self, tag):
        self._textarea, self._in_warning = None, self._in_warning and tag != "p"
        self._select = None if tag == "select" else self._select

    def handle_data(self, data):
        if self._textarea:
            self._form[self._textarea] += data.removeprefix("\n")
        elif self._in_warning:
            self.warnings.append(data)


class Console(Api):
    def __init__(self, tenant):
        super().__init__(tenant)
        self._options = {}
        self._submit("/console/sign-in", "", {"key": tenant.key})
        self._options = {"params": {"tenant": tenant.id}}

    def supports(self, _action, kind, fields):
        return kind == "endpoints" or fields.keys() in ({"type_prefix"}, {"secret"})

    def create(self, _kind, item, fields):
        return self._submit("/console/endpoints/new", "", {"name": item.name, **fields})[1]

    def update(self, kind, item, fields):
        if kind == "endpoints":
            return self._submit(f"/console/endpoints/{item.id}/edit", "", fields)[1]
        action = "/secret" if "secret" in fields else "/options"
        return self._submit(f"/console/settings/sources/{item.id}", action, fields)[1]

    def delete(self, _kind, item, _):
        return self._submit(f"/console/endpoints/{item.id}/remove", "", {"confirm": item.name})[0]

    def _submit(self, path, action, fields):
        """Change some fields of a page's form and submit it. Return the warnings on that page and on the next."""
        page = Page(self.tenant.http.get(path, **self._options))
        form = page.forms[path + action] | {name: _text(name, value) for name, value in fields.items()}
        form = {name: value for name, value in form.items() if fields.get(name) is not False}  # Unchecked boxes.
        result = self._post(path + action, form)
        if asked := result.forms.get(path + action, {}).get("asked"):
            result = self._post(path + action, form | {"asked": asked})
        return page.warnings, result.warnings

    def _post(self, path, form):
        return Page(self.tenant.http.post(path, data=form, follow_redirects=True, **self._options))


class Portal(Console):
    warns_about = ("endpoints",)  # It does not show sources.

    def __init__(self, tenant):
        self.tenant = tenant
        session = tenant.http.post("/v1/tenants/ada/portal-sessions", json={}, headers=tenant.authorization)
        self._options = {"headers": {"authorization": f"Bearer {session.json()['token']}"}}

    def supports(self, action, kind, fields):
        return (action, kind) == ("update", "endpoints") and fields.keys() <= {"event_types", "filter"}

    def update(self, _kind, item, fields):
        path = f"/portal/{self.tenant.organization}/endpoints/{item.id}/edit"
        return self._submit(path, "", fields)[1]
