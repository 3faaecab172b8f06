"""Use the console's script editor."""

from tests.extras.console.pages.endpoint_forms import form_fields

CODE = "function handler(w) {\n  console.log(w.env.team);\n  w.payload = w.payload.data.user.name;\n  return w;\n}"
DRAFT = {"code": CODE.replace("\n", "\r\n"), "variables": '{"team": "ops"}', "enabled": "on"}


class Editor:
    def __init__(self, relay, browser, endpoint_id):
        self.relay, self.browser, self.path = relay, browser, f"endpoints/{endpoint_id}"

    async def submit(self, page=None, **fields):
        url = f"/console/{self.path}/transformation"
        page = page or await self.browser.get(url)
        return await self.browser.post(url, form_fields(page) | DRAFT | fields)

    async def saved(self):
        return (await self.relay.get(f"/v1/{self.path}")).json()["transformation"]
