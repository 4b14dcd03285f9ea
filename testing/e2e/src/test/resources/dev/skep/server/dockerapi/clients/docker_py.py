"""Manages Swarm objects with docker-py. $IMAGE is a web server image that logs to standard output."""
import os
import time

import docker
from docker.types import ConfigReference, EndpointSpec, SecretReference, ServiceMode

IMAGE = os.environ["IMAGE"]
client = docker.from_env()


def eventually(what, found):
    """Polls until the condition is true. The calling test enforces the timeout."""
    while not found():
        time.sleep(0.2)
    print(what)


def running(service):
    return [t for t in service.tasks({"desired-state": "running"}) if t["Status"]["State"] == "running"]


client.swarm.reload()
assert client.swarm.attrs["JoinTokens"]["Worker"].startswith("SWMTKN-1-")
node = client.nodes.list(filters={"role": "manager"})[0]
node.update({**node.attrs["Spec"], "Labels": {"by": "docker-py"}})
node.reload()
assert node.attrs["Spec"]["Labels"] == {"by": "docker-py"}

since = int(time.time()) - 1
network = client.networks.create("py-net", driver="overlay", attachable=True)
secret = client.secrets.create(name="py-secret", data=b"hidden", labels={"a": "b"})
config = client.configs.create(name="py-config", data=b"shown")
service = client.services.create(
    IMAGE,
    name="py-web",
    labels={"by": "docker-py"},
    env=["GREETING=hello"],
    networks=[network.id],
    secrets=[SecretReference(secret.id, "py-secret")],
    configs=[ConfigReference(config.id, "py-config")],
    endpoint_spec=EndpointSpec(ports={18081: 80}),
    mode=ServiceMode("replicated", 1),
)
eventually("runs", lambda: len(running(service)) == 1)
container = client.containers.get(running(service)[0]["Status"]["ContainerStatus"]["ContainerID"])
assert container.exec_run("cat /run/secrets/py-secret /py-config").output == b"hiddenshown"

service.update(command=["sh", "-c", "echo said by $0; exec sleep 1000", "py"])
eventually("logs", lambda: b"said by py" in b"".join(service.logs(stdout=True, stderr=True)))
service.reload()
assert service.attrs["Spec"]["Labels"] == {"by": "docker-py"}, "an update must preserve fields that it does not specify"
service.scale(2)
eventually("scaled", lambda: len(running(service)) == 2)

output = client.containers.run(IMAGE, ["echo", "joined"], network="py-net", remove=True)
assert output == b"joined\n", output
events = client.events(since=since, until=int(time.time()) + 1, filters={"type": "service"}, decode=True)
assert {"create", "update"} <= {event["Action"] for event in events}

service.remove()
assert client.services.list(filters={"name": "py-web"}) == []
eventually("stopped", lambda: not client.containers.list(filters={"label": "com.docker.swarm.service.name=py-web"}))
for each in (secret, config, network):
    each.remove()
assert client.secrets.list(filters={"name": "py-secret"}) == []
