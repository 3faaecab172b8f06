"""Sign in to the console through a real OpenID Connect provider, and submit its forms."""

import re

import httpx

from tests.released.database.calls import request
from tests.support.servers.oidc_provider import CLIENT_SECRET

PUBLIC_URL = "http://127.0.0.1:9"
"""The address in the gateway's links. Nothing connects to it."""

CALLBACK = f"{PUBLIC_URL}/console/oidc/callback"


def sign_on_settings(issuer):
    return {
        "RELAY_PUBLIC_URL": PUBLIC_URL,
        "RELAY_OIDC_ISSUER": issuer,
        "RELAY_OIDC_CLIENT_ID": "relay",
        "RELAY_OIDC_CLIENT_SECRET": CLIENT_SECRET,
        "RELAY_OIDC_ROLES": "groups=admin:acct_default:admin",
    }


class Console:
    """A user's console session. `browser` is an HTTP client for the gateway that keeps cookies."""

    def __init__(self, scenario, browser):
        self.browser = browser
        page = self._follow(browser.get("/console/oidc/login"))
        page = self._follow(browser.post(page.url, data={"prompt": "login", "login": "admin", "password": "any"}))
        self._follow(browser.post(page.url, data={"prompt": "consent"}))
        cookie = {"Cookie": browser.build_request("GET", "/console/events").headers["Cookie"]}
        scenario.check("credentials", "single sign-on session", request("GET", "/console/events", cookie), 200)

    def submit(self, path, fields):
        (csrf, *_) = re.findall(r'name="csrf" value="([^"]+)"', self.browser.get("/console/events").text)
        response = self.browser.post(path, data=fields | {"csrf": csrf})
        assert response.status_code == httpx.codes.SEE_OTHER, response.text

    def _follow(self, response):
        while response.is_redirect:
            response = self.browser.get(str(response.next_request.url).removeprefix(PUBLIC_URL))
        assert response.is_success, response.text
        return response
