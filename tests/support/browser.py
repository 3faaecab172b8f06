"""Run Chromium with Playwright for the console tests.

A `PageMonitor` fails the test if a page logs an error or warning, has a failed request, or contacts any host but Relay.
A test can declare expected errors, which then must occur. The browser resolves no hostnames, so no request can leave
this machine.
"""

import json
import os
import re
import shutil
import subprocess
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.async_api import Browser, BrowserContext, ConsoleMessage, Dialog, Page, Request, async_playwright

from tests.support.tools import downloaded, node, node_modules, unpacked_program

NAMES = ("chromium", "chromium-browser", "google-chrome", "google-chrome-stable")
VERSION_SECONDS = 120.0
TIMEOUT_MS = 120_000.0
"""Timeout for every browser operation. It is generous because other tests may load the machine."""

AXE_RULES = ("wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice")

LIGHT: Mapping[str, Any] = {"color_scheme": "light"}
DARK: Mapping[str, Any] = {"color_scheme": "dark"}
PHONE: Mapping[str, Any] = {"viewport": {"width": 360, "height": 740}, "has_touch": True, "is_mobile": True}
FORCED_COLORS: Mapping[str, Any] = {"forced_colors": "active"}
WITHOUT_SCRIPT: Mapping[str, Any] = {"java_script_enabled": False}

_FONTS = """<?xml version="1.0"?>
<!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig>
<dir>{root}/usr/share/fonts</dir><dir>/usr/share/fonts</dir>
<include ignore_missing="yes">{root}/usr/share/fontconfig/conf.avail/30-metric-aliases.conf</include>
<include ignore_missing="yes">{root}/usr/share/fontconfig/conf.avail/45-latin.conf</include>
<include ignore_missing="yes">{root}/usr/share/fontconfig/conf.avail/60-latin.conf</include>
</fontconfig>
"""


@dataclass(frozen=True, slots=True)
class BrowserProgram:
    """A browser, its environment, and the Node.js executable that runs Playwright.

    Playwright's bundled Node.js needs a library that minimal systems lack.
    """

    path: Path
    node: str
    environment: Mapping[str, str] = field(default_factory=dict)


def find_browser(directory):
    """Return the machine's own browser, or else Debian's Chromium, whose font configuration goes into `directory`."""
    if installed := next((path for name in NAMES if (path := shutil.which(name)) and _reports_version(path)), None):
        return BrowserProgram(Path(installed), node())
    program = unpacked_program("usr/lib/chromium/chromium")
    return BrowserProgram(program.path, node(), {**program.environment, **font_environment(directory)})


def font_environment(directory):
    """Write a configuration for the downloaded fonts into `directory`, and return the variable that selects it."""
    fonts = directory / "fonts.conf"
    fonts.write_text(_FONTS.format(root=downloaded("debian")))
    return {"FONTCONFIG_FILE": str(fonts)}


def _reports_version(program: str) -> bool:
    """Return whether the program is a real browser. On some systems it is a stub that prints install instructions."""
    try:
        result = subprocess.run([program, "--version"], capture_output=True, timeout=VERSION_SECONDS, check=False)
    except OSError, subprocess.TimeoutExpired:
        return False
    return result.returncode == 0 and re.search(rb"Chrom\w+ \d+", result.stdout) is not None


@asynccontextmanager
async def running_browser(program: BrowserProgram, home: Path, *flags: str) -> AsyncIterator[Browser]:
    """Run a headless browser that keeps its files in `home` and the temporary directory."""
    environment = {
        "PATH": os.environ.get("PATH", os.defpath),
        "HOME": str(home),
        "TMPDIR": os.environ.get("TMPDIR", str(home)),
        **program.environment,
    }
    # Disable DNS, so that the browser cannot reach other hosts.
    arguments = ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost", *flags]
    async with AsyncExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("PLAYWRIGHT_NODEJS_PATH", program.node)
            playwright = await stack.enter_async_context(async_playwright())
        browser = await playwright.chromium.launch(
            executable_path=program.path, env=dict(environment), args=arguments, timeout=TIMEOUT_MS
        )
        try:
            yield browser
        finally:
            await browser.close()


class PageMonitor:
    """Records the errors and requested URLs of all pages in one browser context."""

    def __init__(self, context: BrowserContext, origin: str) -> None:
        self.context = context
        self.origin = origin
        self.requested_urls: list[str] = []
        self.errors: list[str] = []
        self._expected: list[re.Pattern[str]] = []
        context.set_default_timeout(TIMEOUT_MS)
        context.on("console", self._on_console)
        context.on("weberror", lambda error: self._record_error(f"script failed: {error.error}"))
        context.on("request", self._on_request)
        context.on("requestfailed", self._on_failure)
        context.on("dialog", self._on_dialog)

    @contextmanager
    def expecting(self, *patterns: str) -> Iterator[None]:
        """Allow errors that match the patterns inside the block. Each pattern must match at least once."""
        before, self._expected = self._expected, [*self._expected, *map(re.compile, patterns)]
        known = len(self.errors)
        try:
            yield
        finally:
            self._expected = before
        raised, self.errors[known:] = self.errors[known:], []
        for pattern in patterns:
            assert any(re.search(pattern, error) for error in raised), f"no error matched {pattern!r}; got {raised}"
        self.errors += [error for error in raised if not any(re.search(pattern, error) for pattern in patterns)]

    @contextmanager
    def allowing(self, pattern: str) -> Iterator[None]:
        """Allow errors that match the pattern inside the block, without requiring one."""
        known = len(self.errors)
        yield
        self.errors[known:] = [error for error in self.errors[known:] if not re.search(pattern, error)]

    def assert_clean(self) -> None:
        """Raise `AssertionError` if any unexpected error was recorded."""
        assert not self.errors, "\n".join(self.errors)

    def _record_error(self, message: str) -> None:
        self.errors.append(message)

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type in {"error", "warning", "assert"}:
            where = message.location
            self._record_error(f"console {message.type}: {message.text} ({where['url']}:{where['lineNumber']})")

    def _on_request(self, request: Request) -> None:
        self.requested_urls.append(request.url)
        parts = urlsplit(request.url)
        if f"{parts.scheme}://{parts.netloc}" != self.origin:
            self._record_error(f"request to another origin: {request.method} {request.url}")

    def _on_failure(self, request: Request) -> None:
        # Leaving a page aborts whatever it is still loading, and a download aborts its navigation. A missing or blocked
        # resource is still recorded, because it also causes a console error.
        is_read = request.method == "GET" or urlsplit(request.url).path.endswith("/preview")
        may_abort = is_read or request.resource_type == "document"
        if not (may_abort and request.failure == "net::ERR_ABORTED"):
            self._record_error(f"request failed: {request.method} {request.url}: {request.failure}")

    async def _on_dialog(self, dialog: Dialog) -> None:
        self._record_error(f"a dialog opened: {dialog.type} {dialog.message!r}")
        await dialog.dismiss()


@asynccontextmanager
async def monitored(browser: Browser, origin: str, **options: Any) -> AsyncIterator[PageMonitor]:
    """Yield a monitor for a fresh browser context. Raise `AssertionError` on exit if it recorded errors."""
    context = await browser.new_context(**{"reduced_motion": "reduce", "base_url": origin, **options})
    monitor = PageMonitor(context, origin)
    try:
        yield monitor
    finally:
        await context.close()
    monitor.assert_clean()


def axe_source():
    return (node_modules() / "axe-core" / "axe.min.js").read_text()


async def assert_accessible(page: Page, source: str) -> None:
    """Raise `AssertionError` with the violations that axe-core finds on the page."""
    await page.evaluate(source)  # The debugger injects it, so the page's CSP stays unchanged.
    options = {"runOnly": {"type": "tag", "values": AXE_RULES}, "resultTypes": ["violations"]}
    found = await page.evaluate("async (options) => (await axe.run(document, options)).violations", options)
    assert not found, f"{page.url}\n" + "\n".join(line for violation in found for line in _describe(violation))


def _describe(violation: Mapping[str, Any]) -> Sequence[str]:
    lines = [f"{violation['id']} ({violation['impact']}): {violation['help']}"]
    for element in violation["nodes"]:
        summary = element["failureSummary"].replace("\n", " ")
        lines.append(f"  {json.dumps(element['target'])} {element['html'][:200]}\n    {summary}")
    return lines


_TOO_WIDE = """() => {
  const width = document.documentElement.clientWidth;
  if (document.scrollingElement.scrollWidth <= width) return [];
  // Only a positioned ancestor clips an absolutely positioned element.
  const scrolls = (each) => {
    let escapes = getComputedStyle(each).position === "absolute";
    for (let up = each.parentElement; up && up !== document.body; up = up.parentElement) {
      const style = getComputedStyle(up);
      if (style.position !== "static") escapes = false;
      if (!escapes && style.overflowX !== "visible") return true;
      if (style.position === "absolute") escapes = true;
    }
    return false;
  };
  const wide = [...document.body.querySelectorAll("*")]
    .filter((each) => each.getBoundingClientRect().right > width + 0.5 && !scrolls(each));
  const snippets = wide.map((each) => each.outerHTML.slice(0, 160));
  return [`${document.scrollingElement.scrollWidth} of ${width} px`, ...snippets];
}"""


@asynccontextmanager
async def next_page(page: Page) -> AsyncIterator[None]:
    """Wait after the block for the response to a console's form, which may replace the page without a navigation."""
    await page.locator("main").evaluate("(main) => { main.dataset.left = ''; }")
    yield
    await page.locator("main:not([data-left])").wait_for()
    await page.wait_for_load_state()


async def assert_fits_viewport(page: Page) -> None:
    """Raise `AssertionError`, listing the overflowing elements, if the page scrolls horizontally."""
    found = await page.evaluate(_TOO_WIDE)
    assert not found, f"{page.url} scrolls sideways:\n" + "\n".join(found)
