"""Keep Linux-only features out of every package except `relay.portability`."""

import ast
import re

import pytest

from tests.docs.tree import SOURCE, modules

NAME = re.compile(
    r"epoll|EPOLL\w+|POLLRDHUP|prctl|prlimit|RLIMIT_(AS|DATA)|sched_[gs]et\w+|memfd_create|pidfd_\w+|eventfd\w*"
    r"|timerfd_\w+|pipe2|splice|unshare|setns|fdatasync|posix_fa\w+|getrandom|[gs]etres[ug]id|\w+xattr"
    r"|sig(timedwait|waitinfo)|SIG(RTM\w+|PWR)|O_(PATH|TMPFILE|DIRECT|NOATIME)|CLOCK_BOOTTIME|AF_NETLINK|MSG_MORE"
    r"|TCP_(INFO|USER_TIMEOUT|KEEPIDLE|CORK|QUICKACK|DEFER_ACCEPT)|SO_(PEERCRED|REUSEPORT|MARK)|SOCK_(CLOEXEC|NONBLOCK)"
)
PATH = re.compile(r"/(proc|sys|dev/shm)(/|$)")
NOT_DURABLE_ON_MACOS = "os.fsync"


def linux_only_uses(source):
    found = []
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(attr=name) | ast.alias(name=name) | ast.Constant(value=str(name)):
                is_fsync = name == "fsync" and ast.unparse(node) == NOT_DURABLE_ON_MACOS
                if is_fsync or NAME.fullmatch(name) or PATH.match(name):
                    found.append(name)
    return found


def test_only_the_portability_package_uses_linux_only_features():
    texts = {path: path.read_text() for path in modules() if not path.is_relative_to(SOURCE / "portability")}
    suspects = {path: text for path, text in texts.items() if "fsync" in text or PATH.search(text) or NAME.search(text)}
    assert {str(path): uses for path, text in suspects.items() if (uses := linux_only_uses(text))} == {}


@pytest.mark.parametrize(
    "source",
    ["select.epoll()", "from os import memfd_create", "f'/proc/{pid}'", "getattr(s, 'TCP_INFO')", "os.fsync(1)"],
)
def test_check_finds_each_kind_of_use(source):
    assert len(linux_only_uses(source)) == 1
