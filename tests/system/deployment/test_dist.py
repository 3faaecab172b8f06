"""`make dist` builds every package. A page stands in for the manual, whose build needs its own environment."""

import tarfile
import zipfile

import pytest

from relay import __version__
from scripts.build_dist import build_all
from tests.support.tools import downloaded

pytestmark = pytest.mark.slow


def names_in(archive):
    if archive.suffix == ".whl":
        with zipfile.ZipFile(archive) as wheel:
            return wheel.namelist()
    with tarfile.open(archive) as tar:
        return [name.partition("/")[2] for name in tar.getnames()]


def test_every_package_is_built_with_its_contents(tmp_path):
    downloaded("typescript")
    site, output = tmp_path / "site", tmp_path / "output"
    site.mkdir()
    output.mkdir()
    (site / "index.html").write_text("The manual")

    build_all(tmp_path, output, downloaded("helm") / "bin/helm", site, repository=None)

    semantic = __version__.replace(".dev", "-dev.")
    expected = {
        f"relay_webhooks-{__version__}-py3-none-any.whl": "relay/operations/ops/files/helm/relay/rules/journal.yml",
        f"relay_webhooks-{__version__}.tar.gz": "ops/helm/relay/Chart.yaml",
        f"relay_webhooks_client-{__version__}-py3-none-any.whl": "relay_client/py.typed",
        f"relay_webhooks_client-{__version__}.tar.gz": "src/relay_client/py.typed",
        f"relay-webhooks-client-{semantic}.tgz": "dist/cjs/index.js",
        f"relay-{semantic}.tgz": "rules/journal.yml",
        f"relay-manual-{__version__}.tar.gz": "index.html",
    }
    assert {path.name for path in output.iterdir()} == expected.keys()
    assert [name for name, member in expected.items() if member not in names_in(output / name)] == []
