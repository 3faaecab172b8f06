"""Run generated `curl` commands in a shell, with a function in place of curl that prints its input."""

import subprocess

import pytest

from relay.domain.delivery.curl import curl_command

URL = "https://example.com/a'b?c=***&d=$HOME"


def run(body):
    command = curl_command("POST", URL, {"X-A": "`id` 'q'", "X-Empty": ""}, body)
    script = f"""curl() {{ printf '%s\\0' "$@"; printf 'stdin:'; cat; }}\n{command}""".encode()
    output = subprocess.run(["/bin/sh", "-c", script], input=b"", capture_output=True, check=True, timeout=30).stdout
    arguments, _, stdin = output.partition(b"\0stdin:")
    *start, flag, value = arguments.split(b"\0")
    assert start == [b"--globoff", b"-X", b"POST", URL.encode(), b"-H", b"X-A: `id` 'q'", b"-H", b"X-Empty;"]
    return flag, value, stdin


@pytest.mark.parametrize("body", [b"", b"@file", b"'; echo $(id) `id` \\\n!!", "ü".encode()])
def test_text_is_one_literal_argument(body):
    assert run(body) == (b"--data-raw", body, b"")


@pytest.mark.parametrize("body", [b"\xff\x00", b"a\r\n\tb", b"\x1b[2J", "\u202e".encode()])
def test_other_bodies_arrive_exactly_on_stdin(body):
    assert run(body) == (b"--data-binary", b"@-", body)


def test_body_in_a_file():
    assert run("my file") == (b"--data-binary", b"@my file", b"")
