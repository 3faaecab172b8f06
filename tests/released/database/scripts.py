"""Add transformations to the scenario: variables, a replaced revision, a failure, a cancel and chat messages."""

from tests.released.database.calls import bearer, request
from tests.released.database.scenario import LATE_RETRY, SLACK_TOKEN

ORGANIZATION = {"Relay-Tenant": "acct_scripts"}


def script(statements, **fields):
    return {"code": f"function handler(w) {{ {statements}; return w }}", **fields}


class Scripts:
    """The scripts' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario
        tenant = {"id": ORGANIZATION["Relay-Tenant"], "name": "Scripts", "kind": "organization"}
        scenario.call("POST", "/v1/tenants", tenant | {"portal": {"transformations": True}})
        customer = scenario.call("POST", "/v1/tenants", {"name": "Scripted", "uid": "scripted"}, ORGANIZATION)
        self.customer = {"Relay-Tenant": customer["id"]}
        scenario.tenants += [ORGANIZATION, self.customer]

    def write_history(self):
        scenario = self.scenario
        retried = scenario.event_for(
            "pinned", 503, LATE_RETRY | {"transformation": script("w.payload = {revision: 1}")}, waiting_for="retry"
        )
        self._change("pinned", script("w.payload = {revision: 2}"))
        scenario.expect(retried | {"payload": b'{"revision":2}'})

        scenario.event_for("canceled", 200, {"transformation": script("w.cancel = true")}, canceled=True)

        failed = scenario.event_for("throwing", 200, {"transformation": script("throw new Error('no')")}, status="dead")
        self._change("throwing", script("w.payload = {fixed: true}"))
        redrive = request("POST", f"{failed['path']}/redrive", scenario.operator, b"{}")
        scenario.check("actions", "re-drive after a script failed", redrive, 202)
        scenario.expect(failed | {"payload": b'{"fixed":true}'}, outcome="delivered_after_redrive")
        self._revision_by_a_customers_key()

    def write_backlog(self):
        scenario = self.scenario
        with_token = script("w.headers['X-Token'] = w.env.TOKEN", variables={"TOKEN": "released-script-token"})
        scenario.endpoint("variables", "variables.*", transformation=with_token)
        scenario.expect(scenario.post("variables.event", b'{"n":1}'), {"X-Token": "released-script-token"})
        scenario.endpoint("script-off", "script-off.*", transformation=script("w.cancel = true", enabled=False))
        scenario.expect(scenario.post("script-off.event"))
        self._customers_script()
        self._svix_parameters()
        self._chat_message()
        self._organizations_chat_message()

    def _chat_message(self):
        scenario, written = self.scenario, script("w.payload = {text: 'scripted-' + w.payload.n}")
        scenario.endpoint(
            "chat-script", "chat.*", url="slack://T0123/B0789", secret=SLACK_TOKEN, transformation=written
        )
        scenario.expect_outcome(scenario.post("chat.event"), "delivered")
        message = {"path": f"/services/T0123/B0789/{SLACK_TOKEN}", "contains": ["scripted-1"]}
        scenario.checks["chat_messages"].append(message)

    def _organizations_chat_message(self):
        scenario, written = self.scenario, script("w.payload = 'shared-' + w.payload.n")
        scenario.call("PATCH", f"/v1/tenants/{ORGANIZATION['Relay-Tenant']}", {"chat_transformation": written["code"]})
        scenario.endpoint("shared-script", "chat.*", self.customer, url="slack://T0123/B0135", secret=SLACK_TOKEN)
        scenario.expect_outcome(scenario.post("chat.event", headers=self.customer), "delivered")
        message = {"path": f"/services/T0123/B0135/{SLACK_TOKEN}", "contains": ["shared-1"]}
        scenario.checks["chat_messages"].append(message)

    def _revision_by_a_customers_key(self):
        scenario = self.scenario
        key = bearer(scenario.call("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]}, self.customer)["secret"])
        scenario.receiver.statuses["/key-script"] = 503
        scenario.endpoint("key-script", "key.*", self.customer, **LATE_RETRY)
        self._change("key-script", script("w.payload = {by: 'key'}"), key)
        retried = scenario.post("key.event", headers=self.customer)
        scenario.wait(retried, waiting_for="retry")
        self._change("key-script", script("w.payload = {by: 'organization'}"), self.customer)
        scenario.expect(retried | {"payload": b'{"by":"organization"}'})

    def _customers_script(self):
        scenario = self.scenario
        scenario.endpoint("own-script", "own.*", self.customer, headers={"X-Api-Key": "the-organization's"})
        session = scenario.call("POST", "/v1/tenants/scripted/portal-sessions", {"actor": "ada"}, ORGANIZATION)
        self._change("own-script", script("w.payload = {by: 'customer'}"), bearer(session["token"]))
        scenario.expect(scenario.post("own.event", headers=self.customer) | {"payload": b'{"by":"customer"}'})

    def _svix_parameters(self):
        scenario = self.scenario
        scenario.endpoint(
            "parameters", "parameters.*", self.customer, transformation=script("w.payload = w.transformationsParams")
        )
        message = {"eventType": "parameters.event", "payload": {}, "transformationsParams": {"room": "ops"}}
        admin = bearer(
            scenario.call("POST", "/v1/keys", {"name": "admin", "scopes": ["admin"]}, ORGANIZATION)["secret"]
        )
        scenario.call("POST", "/api/v1/app/scripted/msg", message, admin)
        scenario.expect(scenario.newest_event(self.customer, b'{"room":"ops"}'))

    def _change(self, name, transformation, headers=None):
        self.scenario.call("PATCH", self.scenario.path(name), {"transformation": transformation}, headers)
