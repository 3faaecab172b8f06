"""Test `relay sources` with providers against a running Relay."""

import hmac
import json

import asyncpg
import httpx
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from relay.domain import ids
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.setup import Status
from tests.cli.commands.resources.source_commands import URL, shell, sources
from tests.cli.conftest import EXAMPLE_KEY, Shell, only_line, run_on_terminal
from tests.support.doc_blocks import block
from tests.support.installation import eventually

__all__ = ["shell"]


def post(source, secret, body=b"{}"):
    headers = {"x-hub-signature-256": "sha256=" + hmac.digest(secret, body, "sha256").hex()}
    return httpx.post(source["ingest_url"], content=body, headers=headers, trust_env=False, timeout=60).status_code


def test_rotate_keeps_the_old_secret_and_change_revokes_it(shell):
    source = sources(shell, "create code --provider github --secret-file -", " one\r\n\r\n".encode("utf-16"))
    sources(shell, "rotate-secret code --secret-file -", "two\n".encode("utf-8-sig"))
    assert [post(source, each) for each in (b"one", b"two")] == [200, 200]
    sources(shell, "update code --secret-file -", b"three")
    assert [post(source, each) for each in (b"one", b"two", b"three")] == [401, 401, 200]


def test_a_paused_source_accepts_requests_and_holds_them_for_its_handler(shell):
    source = sources(shell, f"create held --provider github --secret-file - --forward-to {URL}", b"one")
    shell.run_json("endpoints", "create", URL, "--name", "onlooker", "--type", "github.*")
    paused = shell.run("sources", "pause", "held")
    assert [handler["state"] for handler in json.loads(paused.stdout)] == ["paused"]
    assert b"onlooker" in paused.stderr
    assert post(source, b"one") == 200
    (delivery,) = shell.run_json("deliveries", "list", "--endpoint", "held")
    assert delivery["waiting_for"] == "paused"
    assert [handler["state"] for handler in sources(shell, "resume held")] == ["active"]
    shell.run_json("endpoints", "delete", "onlooker", "--yes")


def test_a_file_has_a_source_and_its_handlers(shell):
    text = block("docs/guides/config-in-git.md", "sources:").text.replace("payments", "filed")
    text = text.replace("https://app.example.com/stripe", "${HOOK}").replace("https://invoices.example.com/stripe", URL)
    variables = {"STRIPE_SECRET": "whsec_hunter", "HOOK": f"{URL}/hunter?key=hunter"}

    applied = shell.run("apply", "-", stdin=text.encode(), environment=variables)
    exported = shell.run("export", "--brief").stdout

    assert (len(json.loads(applied.stdout)["changes"]), b"hunter" in applied.stdout) == (3, False)
    assert b"/hook/${SOURCE_FILED_FORWARD_TO_PATH:-***}\n" in exported
    assert shell.run("apply", "-", "--dry-run", "--prune", "--exit-code", stdin=exported).returncode == 0
    assert b"invoices" in shell.run("sources", "delete", "filed", "--yes").stderr


def test_testing_a_handler_suggests_testing_its_source(shell):
    sources(shell, f"create tried --provider github --forward-to {URL} --secret-file -", b"one")
    shell.run_json("endpoints", "create", URL, "--name", "unsigned", "--source", "tried")

    results = [shell.run("endpoints", "test", name) for name in ("tried", "unsigned")]

    assert [(each.returncode, b"sources test tried" in each.stderr) for each in results] == [(0, True), (0, False)]


def test_source_test_stops_waiting_at_its_timeout(shell):
    sources(shell, f"create idle --provider token --forward-to {URL}")
    (result,) = sources(shell, "test idle --timeout 0.2")["results"]
    assert (result["consumer"], result["result"]) == ("idle", "pending")


def test_lists_mark_a_test(shell):
    sources(shell, f"create marked --provider token --forward-to {URL}")
    sources(shell, "test marked --timeout 0")
    for noun in ("events", "deliveries"):
        assert "(test)" in run_on_terminal(shell, noun, "list", "--endpoint", "marked", columns=80)


def test_trying_a_handlers_filter_warns_like_saving_it(shell):
    sources(shell, f"create narrow --provider stripe --forward-to {URL} --secret-file -", b"whsec_hunter")
    paid = {"data": {"object": {"paid": True}}}
    for pattern, count in ((paid, 1), ({"type": "invoice.paid"}, 1), ({"data": paid}, 0)):
        tried, saved = (
            shell.run_json("endpoints", action, "narrow", "--filter", json.dumps(pattern))["warnings"]
            for action in ("test-filter", "update")
        )
        assert len(tried) == count
        assert set(tried) <= set(saved)


def test_a_public_key_can_be_a_pem_file(shell):
    key = ec.generate_private_key(ec.SECP256R1()).public_key()
    pem = key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    assert sources(shell, "create mail --provider sendgrid --secret-file -", pem)["has_secret"]


def test_change_keeps_other_options_and_an_empty_value_resets_one(shell):
    sources(
        shell, "create desk --provider hmac --hmac-header X-Mac --hmac-prefix v1= --id-from body:id --type-prefix a"
    )
    sources(shell, "update desk --hmac-encoding base64 --hmac-prefix= --type-prefix= --forward-header x-account")
    shown = sources(shell, "show desk")
    assert shown["hmac"] == {"header": "X-Mac", "encoding": "base64"}
    assert (shown["id_from"], shown["type_prefix"], shown["forward_headers"]) == ("body:id", "hmac", ["x-account"])
    assert sources(shell, "update desk --no-forward-headers")["forward_headers"] == []


def test_signature_list_and_challenge_options(shell):
    flags = "--hmac-header X-Mac --hmac-signed-text {timestamp}{body} --hmac-timestamp-prefix t= --hmac-separator ,"
    shown = sources(shell, f"create calendar --provider hmac {flags} --hmac-key-encoding hex --challenge query:c")
    assert shown["hmac"].items() >= {"timestamp_prefix": "t=", "separator": ",", "key_encoding": "hex"}.items()
    assert shown["challenge"] == "query:c"
    assert sources(shell, "update calendar --hmac-tolerance 1d")["hmac"]["tolerance"] == "1d"
    assert sources(shell, "update calendar --challenge=")["challenge"] is None


def test_a_secret_must_fit_the_key_encoding_whichever_changes(shell):
    sources(shell, "create hex --provider hmac --hmac-header A --hmac-key-encoding hex --secret-file -", b"00ff")
    sources(shell, "create text --provider hmac --hmac-header A --secret-file -", b"not hex")
    for arguments in (
        "create other --provider hmac --hmac-header A --hmac-key-encoding hex --secret-file -",
        "update hex --secret-file -",
        "rotate-secret hex --secret-file -",
        "update text --hmac-key-encoding hex",
    ):
        assert b"hmac.key_encoding" in shell.run("sources", *arguments.split(), stdin=b"not hex").stderr


def test_an_api_key_and_a_challenge_work_at_the_ingest_url(shell):
    flags = "--secret-file - --challenge header:X-Hook-Secret --challenge-response header:X-Hook-Secret"
    url = sources(shell, f"create tasks --provider api_key --secret-header Authorization {flags}", b"key")["ingest_url"]
    with httpx.Client(trust_env=False, timeout=60) as client:
        assert client.post(url, headers={"x-hook-secret": "abc"}).headers["x-hook-secret"] == "abc"
        sent = [client.post(url, json=[1], headers={"authorization": f"Bearer {key}"}) for key in ("key", "other")]
    assert [each.status_code for each in sent] == [200, 401]


def test_subject_ordering_size_and_rejection_options(shell):
    flags = "--subject-from body:a --ordering-key-from query:b --max-payload-bytes 26214400 --no-keep-rejected"
    names = ("subject_from", "ordering_key_from", "max_payload_bytes", "keep_rejected")
    shown = sources(shell, f"create large --provider github {flags}")
    assert [shown[name] for name in names] == ["body:a", "query:b", 26_214_400, False]
    shown = sources(shell, "update large --subject-from= --max-payload-bytes= --keep-rejected")
    assert [shown[name] for name in names] == [None, "query:b", None, True]


def test_a_terminal_shows_the_remaining_steps(shell):
    output = run_on_terminal(shell, "sources", "create", "chat", "--provider", "meta", columns=60)
    source = sources(shell, "show chat")
    for text in (source["ingest_url"], source["verify_token"], PROVIDERS["meta"].url_help, "update chat --secret-file"):
        assert text in output
    listed = run_on_terminal(shell, "sources", "list")
    assert Status.INCOMPLETE in listed
    assert "provider" in listed.lower()


async def test_a_terminal_omits_finished_steps_and_suggests_a_replay(shell):
    source = sources(shell, "create late --provider github")
    assert post(source, b"one") == 503
    sources(shell, "update late --secret-file -", b"one")
    assert post(source, b"one") == 200

    async def last_event():
        return sources(shell, "show late")["last_event"]

    await eventually(last_event, 60, "the source shows its event")
    output = run_on_terminal(shell, "sources", "show", "late", columns=200)
    assert PROVIDERS["github"].url_help not in output
    assert sources(shell, "show late")["last_rejection"]["detail"] not in output
    assert f"--endpoint NAME --since {source['created_at']}" in output


@pytest.mark.parametrize(
    ("arguments", "stdin", "named"),
    [
        ("stripe --auth hmac", b"", "--provider"),
        ("stripe --secret-file -", b"\n", "stdin: "),
        ("stripe --secret-file -", b"whsec_a\nwhsec_b", "stdin: "),
        ("stripe --secret-file -", b"sk_live_a", "--secret-file: "),
        ("hmac", b"", "--hmac-header: "),
        ("hmac --hmac-header X-Mac --hmac-signed-text body", b"", "--hmac-signed-text: "),
    ],
)
def test_an_error_names_the_option_or_file(shell, arguments, stdin, named):
    result = shell.run("sources", "create", "bad", "--provider", *arguments.split(), stdin=stdin)
    assert result.returncode != 0
    assert named in only_line(result.stderr)


async def test_rejections_are_listed_retried_and_discarded(shell):
    source = sources(shell, "create typo --provider github --secret-file -", b"wrong")
    assert [post(source, each, body=each) for each in (b"right", b"forged")] == [401, 401]
    assert shell.run("sources", "rejections", "typo").stdout.count(b"signature_mismatch") == 2
    sources(shell, "rotate-secret typo --secret-file -", b"right")
    assert len(sources(shell, "rejections typo")["data"]) == 1
    retried = sources(shell, "rejections typo --retry")
    assert (retried["accepted"], retried["rejected"], len(sources(shell, "rejections typo")["data"])) == (0, 1, 1)
    assert retried["not_kept"] is None
    assert "rejections typo --discard" in run_on_terminal(shell, "sources", "rejections", "typo", "--retry")

    async def last_rejection():
        return sources(shell, "show typo")["last_rejection"]

    await eventually(last_rejection, 60, "the source shows its rejection")
    assert "sources rejections typo" in run_on_terminal(shell, "sources", "show", "typo")
    question, _, result = run_on_terminal(shell, "sources", "rejections", "typo", "--discard", typed=b"y\n").partition(
        "[y/N]"
    )
    assert "1 rejected request" in question
    assert ("discarded" in result, "Warning" in result) == (True, False)
    assert "sources rejections typo" not in run_on_terminal(shell, "sources", "show", "typo")
    assert sources(shell, "rejections typo") == {"data": [], "not_kept": None}


def test_forward_to_prints_the_url_and_no_second_secret(shell):
    arguments = ("sources", "create", "shop", "--provider", "shopify", "--forward-to")
    assert "--forward-to" in only_line(
        shell.run("sources", "create", "x", "--auth", "hmac", "--forward-to", URL).stderr
    )
    output = run_on_terminal(shell, *arguments, URL, columns=60)
    assert sources(shell, "show shop")["ingest_url"] in output
    assert "whsec_" not in output
    shell.run_json("endpoints", "delete", "shop", "--yes")


def test_a_handlers_next_steps_name_its_source(shell):
    sources(shell, "create team --provider slack --secret-file -", b"one")
    created = shell.run("endpoints", "create", URL, "--name", "bot", "--source", "team", "--sign-as-vendor", "--text")
    rotated = shell.run("sources", "rotate-secret", "team", "--secret-file", "-", "--text", stdin=b"two")
    shell.run_json("endpoints", "delete", "bot", "--yes")
    assert b"sources test team" in created.stdout
    assert b"endpoints list --source team" in rotated.stdout


def test_exported_source_takes_its_secret_from_a_variable(shell):
    sources(shell, "create exported --provider github --secret-file -", b"one")
    exported = shell.run("export").stdout
    assert b"${SOURCE_EXPORTED_SECRET:-***}" in exported
    assert shell.run_json("apply", "-", "--prune", stdin=exported)["changes"] == []
    sources(shell, "delete exported --yes")
    done = Shell(**shell.environment, SOURCE_EXPORTED_SECRET="two").run("apply", "-", "--text", stdin=exported)
    source = sources(shell, "show exported")
    assert source["ingest_url"] in done.stdout.decode()
    assert post(source, b"two") == 200


@pytest.mark.parametrize(("field", "is_cause"), [("ack: response", True), ("burst: -1", False)])
def test_an_error_names_only_the_unset_variables_of_its_field(shell, field, is_cause):
    config = f"endpoints:\n  masked:\n    url: {URL}\n    secret: ${{MASKED_SECRET:-***}}\n    {field}\n"
    if not is_cause:
        shell.run("endpoints", "create", URL, "--name", "masked")
    done = shell.run("apply", "-", stdin=config.encode())
    shell.run("endpoints", "delete", "masked", "--yes")
    assert done.returncode != 0
    assert (b"MASKED_SECRET" in done.stderr) is is_cause


def test_update_adds_a_handler_that_the_list_finds_by_source(shell):
    shell.run("sources", "create", "later", "--provider", "github")
    for _ in range(2):
        shell.run("sources", "update", "later", "--forward-to", URL)
    listing = ("endpoints", "list", "--source", "later")
    assert [each["sign_as_vendor"] for each in json.loads(shell.run(*listing, "--json").stdout)] == [True]
    shell.run("endpoints", "update", "later", "--reset", "source")
    assert json.loads(shell.run(*listing, "--json").stdout) == []


def test_a_conflict_suggests_no_command_that_would_cause_it(shell):
    options = "--provider hmac --hmac-header sig --hmac-algorithm ed25519 --hmac-key-encoding hex"
    options += f" --hmac-signed-text {{url}}{{body}} --forward-to {URL}"
    output = shell.run("sources", "create", "public", "--text", *options.split()).stdout.decode()
    assert "--sign-as-vendor" not in output
    (conflict,) = sources(shell, f"create public-2 {options}")["endpoint"]["conflicts"]
    assert conflict in output
    assert not sources(shell, f"update public --forward-to {URL}")["endpoint"]["sign_as_vendor"]


def test_a_takeover_keeps_none_of_the_customers_hmac_options(shell, shared_dsn):
    def acting(issuer, *options):
        key = issuer.run_json("keys", "create", *options)["secret"]
        return Shell(**shell.environment | {"RELAY_API_KEY": key})

    operator = acting(Shell(DATABASE_URL=shared_dsn, RELAY_SECRET_KEYS=EXAMPLE_KEY), "--local", "--scope", "operator")
    tenant = operator.run_json("admin", "tenants", "create", "A", "--kind", "organization", "--restrict-customer-keys")
    organization = acting(operator, "--scope", "admin", "--tenant", tenant["id"])
    ada = organization.run_json("customers", "create", "Ada")["id"]
    customer = acting(organization, "--scope", "admin", "--tenant", ada)
    sources(customer, "create shop --provider hmac --hmac-header A --hmac-algorithm sha1")
    update = "update shop --hmac-header B --secret-file -"
    assert sources(customer, update, b"own")["hmac"]["algorithm"] == "sha1"
    assert sources(organization, f"{update} --tenant {ada}", b"next")["hmac"].keys() == {"header"}


async def test_show_lists_each_endpoints_health_with_the_failing_ones_first(shell, shared_dsn):
    source = sources(shell, f"create unwell --provider github --forward-to {URL} --secret-file -", b"one")
    shell.run_json("endpoints", "create", URL, "--name", "a-sound-one", "--source", "unwell")
    assert post(source, b"one") == 200
    connection = await asyncpg.connect(shared_dsn)
    try:
        await connection.execute(
            "update endpoint_state set failing_since = now() - interval '1 hour', last_error = 'http_503'"
            " where endpoint_id = $1",
            ids.parse(ids.ENDPOINT, source["endpoint"]["id"]),
        )
    finally:
        await connection.close()

    lines = [line.split() for line in run_on_terminal(shell, "sources", "show", "unwell", columns=200).splitlines()]

    failing, sound = ["unwell", "failing", "HTTP", "503", "1", "0"], ["a-sound-one", "active", "-", "1", "0"]
    assert [each for each in lines if each in (failing, sound)] == [failing, sound], lines


def test_expect_every_takes_a_duration_and_an_empty_value_clears_it(shell):
    assert sources(shell, "create quiet --provider token --expect-every 6h")["expect_every_seconds"] == 21_600
    assert "21600" in run_on_terminal(shell, "sources", "show", "quiet")
    assert [shell.run("sources", "update", "quiet", "--expect-every", each).returncode for each in ("0", "x")] == [2, 2]
    assert shell.run_json("sources", "update", "quiet", "--expect-every", "")["expect_every_seconds"] is None


def test_an_application_takes_types_and_an_interval(shell):
    created = sources(shell, "create limited --auth bearer --type invoice.* --type payout.sent --expect-every 1h")
    assert (created["event_types"], created["expect_every_seconds"]) == (["invoice.*", "payout.sent"], 3600)
    assert "invoice.*, payout.sent" in run_on_terminal(shell, "sources", "show", "limited")
    for flags in (("--type", "a", "--all-types"), ("--type", "")):
        rejected = shell.run("sources", "update", "limited", *flags)
        assert rejected.returncode != 0
        assert b"--type" in rejected.stderr
    assert sources(shell, "update limited --type invoice.paid")["event_types"] == ["invoice.paid"]
    assert sources(shell, "update limited --all-types")["event_types"] is None
