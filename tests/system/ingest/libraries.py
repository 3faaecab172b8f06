"""Verify a request with its vendor's own library."""

import json
import os
import subprocess
import sys

from tests.support.tools import downloaded, node
from tests.support.vendors import PROGRAMS

DEADLINE = 120.0
HANDLER_LIBRARIES = (
    *("discord", "easypost", "elevenlabs", "gocardless", "hubspot", "line", "lithic", "mux", "openai", "razorpay"),
    *("replicate", "square", "telnyx", "workos"),
)
NPM_LIBRARIES = {"octokit", "linear", "zoom", *HANDLER_LIBRARIES}
LARGE_LIBRARIES = ("linear", "paddle", "sendgrid", "shopify", "slack", "twilio", "zoom")


def library_verifies(library, secret, requests):
    kinds = dict.fromkeys(LARGE_LIBRARIES, "vendors") | dict.fromkeys(HANDLER_LIBRARIES, "handlers")
    directory = downloaded(kinds.get(library, "npm"))
    command = [sys.executable, PROGRAMS / "verify.py"]
    if library in NPM_LIBRARIES:
        command = [node(), "--input-type=module", "--eval", (PROGRAMS / "verify.mjs").read_text()]
    result = subprocess.run(
        [*command, library],
        input=json.dumps([vars(request) | {"secret": secret, "body": request.body.decode()} for request in requests]),
        cwd=directory,
        env=os.environ | {"PYTHONPATH": str(directory)},
        capture_output=True,
        text=True,
        timeout=DEADLINE,
        check=False,
    )
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)
