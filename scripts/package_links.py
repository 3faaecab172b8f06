"""Point the packages' metadata and READMEs at their GitHub repository, which the sources do not name.

A registry cannot resolve a README's relative links, and npm's trusted publishing requires the `repository` field.
"""

import json
import posixpath
import re
from pathlib import Path

PYTHON_PACKAGES = (".", "clients/python")
NPM_PACKAGE = "clients/typescript"
CODE_OR_RELATIVE_LINK = re.compile(
    r"```.*?```|`[^`]*`|(?P<image>!?)\[(?P<text>[^\]]*)\]\((?!\w+:|#)(?P<target>[^)\s]+)\)", re.DOTALL
)


def with_absolute_links(markdown: str, directory: str, url: str, tag: str) -> str:
    """Make the relative links of a README in `directory` lead to the tag's files."""

    def replace(match: re.Match[str]) -> str:
        if match["target"] is None:
            return match[0]
        path = posixpath.normpath(f"{directory}/{match['target']}")
        view = "raw" if match["image"] else "blob"
        return f"{match['image']}[{match['text']}]({url}/{view}/{tag}/{path})"

    return CODE_OR_RELATIVE_LINK.sub(replace, markdown)


def link_packages(sources: Path, repository: str, tag: str) -> None:
    """Edit a copy of the sources. `repository` has the form `OWNER/NAME`."""
    url = f"https://github.com/{repository}"
    for directory in (*PYTHON_PACKAGES, NPM_PACKAGE):
        readme = sources / directory / "README.md"
        markdown = with_absolute_links(readme.read_text(encoding="utf-8"), directory, url, tag)
        readme.write_text(markdown, encoding="utf-8")

    for directory in PYTHON_PACKAGES:
        with (sources / directory / "pyproject.toml").open("a", encoding="utf-8") as project:
            project.write(f'\n[project.urls]\nSource = "{url}"\nChangelog = "{url}/blob/{tag}/CHANGELOG.md"\n')

    manifest = sources / NPM_PACKAGE / "package.json"
    package = json.loads(manifest.read_bytes())
    package["repository"] = {"type": "git", "url": f"git+{url}.git", "directory": NPM_PACKAGE}
    manifest.write_text(json.dumps(package, indent=2) + "\n", encoding="utf-8")
