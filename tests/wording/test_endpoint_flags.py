"""Test that a suggested command survives being printed and pasted."""

import subprocess

from relay.wording.endpoint_flags import shell_line


def test_shell_reads_back_every_word():
    words = ["it's $HOME", "{timestamp}\n\\n'é{body}", ""]
    line = shell_line(["printf", "%s|", *words])
    assert line.isprintable()
    assert subprocess.check_output(["bash", "-c", line], timeout=30).decode().split("|")[:-1] == words
