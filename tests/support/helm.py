"""Render the Helm chart, and run a pod's containers as plain processes."""

import subprocess

import yaml

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, Service, free_port
from tests.support.tools import downloaded

CHART = ROOT / "ops/helm/relay"
COMPONENT = "app.kubernetes.io/component"

FULL_VALUES = {
    "image": {"repository": "registry.example.com/relay", "tag": 20261229, "pullPolicy": "Always"},
    "imagePullSecrets": [{"name": "registry"}],
    "existingSecret": "webhooks",
    "databaseSecret": {"name": "postgres-app", "key": "uri"},
    "settings": {
        "RELAY_SHUTDOWN_DELAY_SECS": 120.5,
        "RELAY_TOTAL_TIMEOUT_SECS": "90",
        "RELAY_LEASE_SECS": 100,
        "RELAY_MAX_BATCH_BYTES": 33554432,
        "RELAY_BREAKER": False,
    },
    "gateway": {"replicas": None, "readyWithoutDatabase": False, "resources": {"limits": {"memory": "2Gi"}}},
    "dispatcher": {"replicas": 1, "resources": {"requests": {"cpu": 1}}},
    "migrate": {"resources": {"limits": {"memory": "512Mi"}}},
    "cronJobs": {
        "catch-up": {
            "schedule": "*/5 * * * *",
            "args": ["sources", "catch-up", "code", "--app-id", 12345678, "--key-file", "/etc/relay-job/app.pem"],
            "secret": "catch-up",
            "resources": {"limits": {"memory": "300Mi"}},
        }
    },
    "service": {"type": "NodePort", "port": 80, "annotations": {"example.com/internal": "true"}},
    "ingress": {
        "enabled": True,
        "className": "public",
        "host": "webhooks.example.com",
        "tlsSecretName": "webhooks-tls",
        "annotations": {"example.com/body-size": "16m"},
    },
    "serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}, "interval": "10s"},
    "prometheusRule": {"enabled": True, "labels": {"release": "prometheus"}},
    "spreadOver": ["kubernetes.io/hostname", "topology.kubernetes.io/zone"],
    "fullnameOverride": "a-name-that-is-too-long-for-a-job-unless-the-chart-shortens-it",
    "serviceAccountName": "webhooks",
    "podSecurityContext": {"runAsUser": 10001},
    "podAnnotations": {"example.com/team": "platform"},
    "podLabels": {"team": "platform"},
    "extraEnv": [{"name": "OTEL_SERVICE_NAME", "value": "webhooks"}],
    "envFrom": [{"secretRef": {"name": "more-settings"}}],
    "extraVolumes": [{"name": "ca", "configMap": {"name": "ca"}}],
    "extraVolumeMounts": [{"name": "ca", "mountPath": "/etc/ca"}],
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [{"key": "dedicated", "operator": "Exists"}],
    "affinity": {
        "nodeAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
                {"weight": 1, "preference": {"matchExpressions": [{"key": "fast", "operator": "Exists"}]}}
            ]
        }
    },
    "priorityClassName": "system-cluster-critical",
}
"""A value for every key of `values.yaml`."""


def helm(*arguments, values=None, **environment):
    """Run Helm. It reads `values` from stdin, and never sees the developer's own cluster."""
    return subprocess.run(
        [downloaded("helm") / "bin/helm", *arguments, *(() if values is None else ("--values", "-"))],
        input=yaml.safe_dump(values),
        env={"HOME": "/nonexistent", **environment},
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )


def render(values, namespace="default", chart=CHART, kubernetes="1.34.0"):
    """Return the objects of a release named `relay`."""
    result = helm("template", "relay", chart, "--namespace", namespace, "--kube-version", kubernetes, values=values)
    assert result.returncode == 0, result.stderr
    return [each for each in yaml.safe_load_all(result.stdout) if each]


def find(objects, kind, component=None):
    """Return the only object of this kind and component."""
    (found,) = (
        each
        for each in objects
        if each["kind"] == kind and component in (None, each["metadata"].get("labels", {}).get(COMPONENT))
    )
    return found


def pod_of(workload):
    workload = workload["spec"].get("jobTemplate", workload)
    return workload["spec"]["template"]["spec"]


def literal_variables(container):
    """Return the variables that a container's `env` spells out. Kubernetes reads `$$` as `$`."""
    return {each["name"]: each["value"].replace("$$", "$") for each in container.get("env", ()) if "value" in each}


def start_container(installation, pod, container, secrets):
    """Start a container's command with only its own variables. `secrets` maps a Secret's name to its data.

    Mounted Secrets move to the installation's directory, and listen addresses to free loopback ports.
    """
    variables = literal_variables(container)
    for each in container["env"]:
        if source := each.get("valueFrom", {}).get("secretKeyRef"):
            variables[each["name"]] = secrets[source["name"]][source["key"]]
    mounts = {each["name"]: each["mountPath"] for each in container["volumeMounts"]}
    for volume in (each for each in pod["volumes"] if "secret" in each):
        directory = installation.directory / volume["name"]
        if not directory.exists():
            directory.mkdir()
            for key, text in secrets[volume["secret"]["secretName"]].items():
                (directory / key).write_text(text)
        variables = {name: text.replace(mounts[volume["name"]], str(directory)) for name, text in variables.items()}
    variables |= {name: f"{LOOPBACK}:{free_port()}" for name in variables if name.endswith("_BIND")}
    variables |= {name: installation.environment[name] for name in ("PATH", "HOME", "TMPDIR")}
    name = container["name"]
    service = Service(name, tuple(container["args"]), variables, installation.directory / f"{name}.log")
    installation.services.append(service)
    service.start()
    return service
