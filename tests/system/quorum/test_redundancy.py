"""Every view shows a missing standby and a lost quorum, until the servers return."""

import json

from tests.support.installation import api, eventually, metrics

DEADLINE = 60.0


def listed_causes(gateway):
    with api(gateway) as client:
        problems = client.get("/v1/signals").json()["problems"]
    return [problem["cause"] for problem in problems if problem["kind"] == "redundancy_lost"]


def is_on_overview(gateway):
    with api(gateway) as client:
        return "redundancy_lost" in client.get("/console/", follow_redirects=True).text


def quorum_levels(installation):
    findings = json.loads(installation.run("doctor", "--json").stdout)["checks"]
    return [finding["level"] for finding in findings if finding["check"] == "quorum"]


async def test_views_follow_the_standbys(cluster, cluster_installation):
    first, second = cluster.standbys
    await cluster.disconnect(first)
    gateway = cluster_installation.gateway()
    cluster_installation.environment["RELAY_URL"] = gateway.url

    def views():
        return listed_causes(gateway), is_on_overview(gateway), quorum_levels(cluster_installation)

    async def is_exported():
        return metrics(gateway)["relay_redundancy_lost"] == 1

    assert views() == (["no_spare_standby"], True, ["warning"])
    await eventually(is_exported, DEADLINE, "the metric")
    await cluster.disconnect(second)
    assert views() == (["no_quorum"], True, ["fault"])
    await cluster.reconnect(first, second)

    async def has_ended():
        return not listed_causes(gateway)

    await eventually(has_ended, DEADLINE, "the problem's end")
    assert views() == ([], False, ["ok"])


async def test_doctor_without_the_database_warns_once(cluster, cluster_installation):
    await cluster.disconnect(cluster.standbys[0])
    cluster_installation.environment["RELAY_URL"] = cluster_installation.gateway().url
    del cluster_installation.environment["DATABASE_URL"]

    assert quorum_levels(cluster_installation) == ["warning"]


async def test_quorum_of_all_servers_has_no_spare(cluster, cluster_installation):
    await cluster.alter_system(synchronous_standby_names=f"ANY 2 ({', '.join(cluster.standbys)})")
    gateway = cluster_installation.gateway(journal_quorum="3")
    assert listed_causes(gateway) == ["no_spare_standby"]

    await cluster.disconnect(cluster.standbys[0])
    assert listed_causes(gateway) == ["no_quorum"]
