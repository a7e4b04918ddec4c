# SPDX-License-Identifier: MPL-2.0
"""Prepares the pods of StatefulSets for "podman run", in the current directory.

Reads a list of objects from kubectl. For each pod, writes the Pod object NAME.json, the arguments
NAME.args (one in each line), and the volumes NAME/VOLUME. Resource limits need cgroups and are omitted.
"podman kube play" in Debian 12 is no alternative, because it crashes on these Secret volumes.
"""
import base64
import json
import sys
from pathlib import Path

OBJECTS = json.load(sys.stdin)["items"]


def of_kind(kind):
    return {item["metadata"]["name"]: item for item in OBJECTS if item["kind"] == kind}


def make_pod(name, spec):
    template = spec["template"]
    volumes = list(template["spec"]["volumes"])
    for claim in spec.get("volumeClaimTemplates", []):
        volume = claim["metadata"]["name"]
        volumes.append({"name": volume, "persistentVolumeClaim": {"claimName": f"{volume}-{name}"}})
    return {"apiVersion": "v1", "kind": "Pod",
            "metadata": {**template["metadata"], "name": name},
            "spec": {**template["spec"], "volumes": volumes, "hostname": name,
                     "subdomain": spec["serviceName"]}}


def make_volume(path, volume):
    path.mkdir(parents=True)
    if "secret" in volume:
        (path / "..data").mkdir()
        for name, value in of_kind("Secret")[volume["secret"]["secretName"]]["data"].items():
            (path / name).symlink_to(f"..data/{name}")
            (path / name).write_bytes(base64.b64decode(value))
            (path / name).chmod(volume["secret"]["defaultMode"])


def dns_names(pod):
    for name, service in of_kind("Service").items():
        selector = service["spec"].get("selector")
        if selector and selector.items() <= pod["metadata"]["labels"].items():
            yield f"{pod['spec']['hostname']}.{name}" if name == pod["spec"]["subdomain"] else name


def arguments(name, pod):
    [container] = pod["spec"]["containers"]
    security = {**pod["spec"]["securityContext"], **container["securityContext"]}
    yield from (f"--name={name}", f"--hostname={name}")
    yield from (f"--network-alias={alias}" for alias in dns_names(pod))
    yield f"--user={security['runAsUser']}:{security['runAsGroup']}"
    yield from (f"--cap-drop={capability}" for capability in security["capabilities"]["drop"])
    if security["readOnlyRootFilesystem"]:
        yield from ("--read-only", "--read-only-tmpfs=false")
    if not security["allowPrivilegeEscalation"]:
        yield "--security-opt=no-new-privileges"
    for variable in container.get("env", []):
        source = variable["valueFrom"]["configMapKeyRef"]
        yield f"--env={variable['name']}={of_kind('ConfigMap')[source['name']]['data'][source['key']]}"
    for mount in container["volumeMounts"]:
        mode = "ro" if mount.get("readOnly") else "rw"
        yield f"--volume={Path(name, mount['name']).resolve()}:{mount['mountPath']}:{mode}"
    if "command" in container:
        yield f"--entrypoint={json.dumps(container['command'])}"
    yield container["image"]
    yield from container.get("args", [])


def main():
    for role, stateful_set in of_kind("StatefulSet").items():
        for index in range(stateful_set["spec"]["replicas"]):
            name = f"{role}-{index}"
            pod = make_pod(name, stateful_set["spec"])
            for volume in pod["spec"]["volumes"]:
                make_volume(Path(name, volume["name"]), volume)
            Path(f"{name}.json").write_text(json.dumps(pod))
            Path(f"{name}.args").write_text("\n".join(arguments(name, pod)))


main()
