"""Keep the selected tenant in the console's URLs.

A page acts in the tenant that its `tenant` query parameter names. Without one, or with `*`, it acts in the key's own
tenant. Pages write plain URLs such as `/console/events`, and `PageVisit` adds the selected tenant to every link, form,
redirect and live update. To link to a different tenant, call `tenant_url`, which templates can also use.
"""

import re
from html import escape
from urllib.parse import parse_qs, urlencode, urlsplit

TENANT = "tenant"

# Users' text cannot match these patterns, because templates escape its quotes and angle brackets.
# The groups are the start of an attribute, such as ` href="`, and a console URL other than an asset or sign-out.
_URL_ATTRIBUTE = re.compile(
    r'(\s(?:href|action|formaction|hx-get|hx-post|data-stream|data-url)=")'
    r'(/console/(?!static/|sign-out)[^"]*)'
)
_GET_FORM = re.compile(r'<form\s[^>]*\bmethod="get"[^>]*>')


def tenant_url(url: str, tenant: str | None) -> str:
    """Return the URL of a page in `tenant`. A URL that already names a tenant is unchanged."""
    parts = urlsplit(url)
    if tenant is None or TENANT in parse_qs(parts.query):
        return url
    selection = urlencode({TENANT: tenant}, safe="*")
    return parts._replace(query=f"{parts.query}&{selection}" if parts.query else selection).geturl()


def keep_tenant(markup: str, tenant: str | None) -> str:
    """Add `tenant` to the console URLs in rendered HTML."""
    if tenant is None:
        return markup

    def with_tenant(found: re.Match[str]) -> str:
        return found[1] + tenant_url(found[2].replace("&amp;", "&"), tenant).replace("&", "&amp;")

    # A browser replaces the query of a GET form's action with the form's fields, so such a form also needs a field.
    field = f'<input type="hidden" name="{TENANT}" value="{escape(tenant)}">'
    with_urls = _URL_ATTRIBUTE.sub(with_tenant, markup)
    return _GET_FORM.sub(lambda form: form[0] + field, with_urls)
