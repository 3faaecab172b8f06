"""The published packages link to their repository."""

import json
import re
import tomllib

import pytest

from scripts.build_dist import copy_sources
from scripts.package_links import NPM_PACKAGE, PYTHON_PACKAGES, link_packages, with_absolute_links

URL = "https://github.com/Example/Relay"


@pytest.mark.parametrize(
    ("markdown", "expected"),
    [
        ("[the `a`\nguide](../../docs/a.md#b)", f"[the `a`\nguide]({URL}/blob/v1.2.0/docs/a.md#b)"),
        ("![Events](a.png)", f"![Events]({URL}/raw/v1.2.0/clients/python/a.png)"),
    ],
)
def test_relative_link_leads_to_the_tags_file(markdown, expected):
    assert with_absolute_links(markdown, "clients/python", URL, "v1.2.0") == expected


@pytest.mark.parametrize("markdown", ["[a](https://example.com)", "[a](#b)", "`f[0](x)`", "```js\nf[0](x)\n```"])
def test_code_and_other_links_are_kept(markdown):
    assert with_absolute_links(markdown, ".", URL, "v1.2.0") == markdown


def test_every_package_names_its_repository_and_has_no_relative_link(tmp_path):
    copy_sources(["README.md", "pyproject.toml", "clients"], tmp_path)
    link_packages(tmp_path, "Example/Relay", "v1.2.0")

    for directory in (*PYTHON_PACKAGES, NPM_PACKAGE):
        assert re.findall(r"\]\((?!http|#).*", (tmp_path / directory / "README.md").read_text()) == []
    for directory in PYTHON_PACKAGES:
        project = tomllib.loads((tmp_path / directory / "pyproject.toml").read_text())["project"]
        assert project["urls"]["Source"] == URL
    package = json.loads((tmp_path / NPM_PACKAGE / "package.json").read_text())
    assert package["repository"]["url"] == f"git+{URL}.git"
    assert "private" not in package  # npm's dry run does not check this.
