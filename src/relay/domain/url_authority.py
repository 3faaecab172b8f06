"""Split a URL that may list several hosts, such as `scheme://user:password@host1:1,[::2]:2/db`.

`urlsplit` supports only one host, and Python versions differ in how they treat brackets in a list. This module does not
validate or decode the parts, so joining them gives the original URL. The credential ends at the last @ before the path,
query or fragment.
"""

import re
from dataclasses import dataclass, field

_URL = re.compile(r"(?P<scheme>[^:/?#]+)://(?:(?P<credential>[^/?#]*)@)?(?P<hosts>[^/?#]*)(?P<rest>.*)", re.DOTALL)


@dataclass(frozen=True, slots=True)
class UrlAuthority:
    """The raw parts of a URL.

    `credential` is None if there is no @. `hosts` is the comma-separated hosts and ports. `remainder` is the path,
    query and fragment.
    """

    scheme: str
    credential: str | None = field(repr=False)
    hosts: str
    remainder: str = field(repr=False)

    @property
    def host_list(self) -> list[str]:
        """Each host with its port, or one empty string if there are no hosts."""
        return self.hosts.split(",")

    def with_hosts(self, hosts: str) -> str:
        credential = "" if self.credential is None else f"{self.credential}@"
        return f"{self.scheme}://{credential}{hosts}{self.remainder}"


def parse_authority(url: str) -> UrlAuthority | None:
    """Split a URL, or return None if it has no `scheme://`."""
    match = _URL.fullmatch(url)
    return None if match is None else UrlAuthority(*match.groups())
