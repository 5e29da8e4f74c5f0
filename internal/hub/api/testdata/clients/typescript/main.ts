// Publishes, reads, and searches with the types that openapi-typescript generated.
import { readFileSync } from "node:fs";
import createClient from "openapi-fetch";
import type { paths } from "./hub.js";

const hub = createClient<paths>({ baseUrl: process.env.HUB, headers: { Authorization: `Bearer ${process.env.KEY}` } });
const id = "@acme/weather";
const version = "1.0.0";

function ok<T>(result: { data?: T; error?: unknown }): T {
  if (result.data === undefined) throw new Error(JSON.stringify(result.error));
  return result.data;
}

// Checks and indexing run in the background.
async function until<T>(get: () => Promise<T>, done: (value: T) => boolean): Promise<T> {
  for (;;) {
    const value = await get();
    if (done(value)) return value;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

const publish = () =>
  hub.POST("/api/v1/servers/{id}/versions", {
    params: { path: { id } },
    body: { manifest: "mcp.json", bundle: "bundle.tgz" },
    bodySerializer(files) {
      const form = new FormData();
      for (const [part, file] of Object.entries(files)) form.append(part, new Blob([readFileSync(file)]), file);
      return form;
    },
  });

const first = await publish();
console.log("publish:", `${first.response.status}`, ok(first).name, ok(first).version);

const publication = await until(
  async () => ok(await hub.GET("/api/v1/servers/{id}/versions/{version}/publication", { params: { path: { id, version } } })),
  (p) => p.state === "published" || p.state === "rejected",
);
console.log("publication:", publication.state);

const again = await publish();
console.log(`publish again: ${again.error?.status} ${again.error?.kind}`);

const server = ok(await hub.GET("/api/v1/servers/{id}", { params: { path: { id } } }));
console.log(`server: ${server.name} ${server.latestVersion?.server.version} with ${server.tools} tools`);

const list = ok(await hub.GET("/api/v1/servers", { params: { query: { sort: "updated" } } }));
console.log("list:", ...list.servers.map((s) => s.name));

const found = await until(
  async () => ok(await hub.GET("/api/v1/search", { params: { query: { q: "forecast", transport: ["stdio", "sse"] } } })),
  (page) => page.total > 0,
);
console.log("search:", ...found.servers.map((s) => s.name));

const bundle = ok(await hub.GET("/api/v1/servers/{id}/bundle/{version}", { params: { path: { id, version } }, parseAs: "arrayBuffer" }));
console.log("bundle:", new Uint8Array(bundle).join() === readFileSync("bundle.tgz").join() ? "the same bytes" : "other bytes");

const unknown = await hub.GET("/api/v1/servers/{id}", { params: { path: { id: "@acme/unknown" } } });
console.log(`unknown server: ${unknown.error?.status} ${unknown.error?.kind}`);

const official = "io.modelcontextprotocol.registry/official";
const notes = ok(
  await hub.POST("/v0.1/publish", {
    body: {
      $schema: "https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json",
      name: "acme/notes",
      version,
      description: "Keeps notes.",
      packages: [{ registryType: "npm", identifier: "@acme/notes", version, transport: { type: "stdio" } }],
    },
  }),
);
console.log("registry publish:", notes.server.name, notes._meta[official].status);

const changed = ok(
  await hub.PATCH("/v0.1/servers/{serverName}/versions/{version}/status", {
    params: { path: { serverName: "acme/notes", version } },
    body: { status: "deprecated" },
  }),
);
console.log("registry status:", changed._meta[official].status);
console.log(`registry list: ${ok(await hub.GET("/v0.1/servers")).servers.length}`);
