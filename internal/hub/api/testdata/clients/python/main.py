"""Publishes, reads, and searches with the client that openapi-python-client generated."""

import io
import os
import time
from pathlib import Path

from hub import AuthenticatedClient, models
from hub.api.publish import get_publication, publish_version
from hub.api.registry import registry_list_servers, registry_publish, registry_set_version_status
from hub.api.servers import download_bundle, get_server, list_servers, search
from hub.types import File

hub = AuthenticatedClient(os.environ["HUB"], os.environ["KEY"], raise_on_unexpected_status=True)
NAME, VERSION = "@acme/weather", "1.0.0"


def until(get, done):
    """Checks and indexing run in the background."""
    while not done(value := get()):
        time.sleep(0.05)
    return value


def publish():
    def file(name):
        return File(io.BytesIO(Path(name).read_bytes()), name)

    body = models.PublishVersionBody(manifest=file("mcp.json"), bundle=file("bundle.tgz"))
    return publish_version.sync_detailed(NAME, client=hub, body=body)


first = publish()
print("publish:", first.status_code.value, first.parsed.name, first.parsed.version)

final = (models.VersionState.PUBLISHED, models.VersionState.REJECTED)
print("publication:", until(lambda: get_publication.sync(NAME, VERSION, client=hub), lambda p: p.state in final).state)

again = publish().parsed
print("publish again:", again.status, again.kind)

server = get_server.sync(NAME, client=hub)
print("server:", server.name, server.latest_version.server.version, "with", server.tools, "tools")
print("list:", *(s.name for s in list_servers.sync(client=hub, sort=models.ListServersSort.UPDATED).servers))

found = until(lambda: search.sync(client=hub, q="forecast", transport=["stdio", "sse"]), lambda page: page.total > 0)
print("search:", *(s.name for s in found.servers))

bundle = download_bundle.sync(NAME, VERSION, client=hub).payload.read()
print("bundle:", "the same bytes" if bundle == Path("bundle.tgz").read_bytes() else "other bytes")

unknown = get_server.sync("@acme/unknown", client=hub)
print("unknown server:", unknown.status, unknown.kind)

notes = registry_publish.sync(
    client=hub,
    body=models.ServerJSON(
        schema="https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json",
        name="acme/notes",
        version=VERSION,
        description="Keeps notes.",
        packages=[models.Package(registry_type="npm", identifier="@acme/notes", version=VERSION, transport=models.Transport(type_="stdio"))],
    ),
)
print("registry publish:", notes.server.name, notes.field_meta.io_modelcontextprotocol_registryofficial.status)

change = models.StatusChange(status=models.StatusChangeStatus.DEPRECATED)
changed = registry_set_version_status.sync("acme/notes", VERSION, client=hub, body=change)
print("registry status:", changed.field_meta.io_modelcontextprotocol_registryofficial.status)
print("registry list:", len(registry_list_servers.sync(client=hub).servers))
