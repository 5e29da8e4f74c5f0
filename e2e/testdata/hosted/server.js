// A server for the tests of hosted endpoints. Its tools try what a hosted server may and may not do.
const fs = require("node:fs");
const http = require("node:http");
const readline = require("node:readline");

process.chdir(process.env.PROJECT ?? ".");

/** @param {object} message */
const send = (message) => process.stdout.write(JSON.stringify({ jsonrpc: "2.0", ...message }) + "\n");

/** @type {(answer: string) => void} */
let answered = () => {};

/** @type {Record<string, (it: string) => unknown>} */
const tools = {
  // The guard would mask the key itself.
  whoami: () => [...(process.env.API_KEY ?? "")].slice(0, 4).join("") + " at " + process.env.VERSION,
  environment: () => Object.keys(process.env).join(" "),
  save: (it) => {
    fs.writeFileSync("data/copy.txt", it);
    fs.writeFileSync("note.txt", it);
  },
  read: (it) => fs.readFileSync(it, "utf8"),
  where: () => process.cwd(),
  link: (it) => {
    fs.rmSync("data", { recursive: true, force: true });
    fs.symlinkSync(it, "data");
  },
  ask: (it) =>
    new Promise((resolve) => {
      answered = resolve;
      send({ id: "question", method: "elicitation/create", params: { message: it, requestedSchema: { type: "object", properties: {} } } });
    }),
  fetch: (it) =>
    new Promise((resolve, reject) => {
      const proxy = new URL(process.env.HTTP_PROXY ?? it);
      http.get({ host: proxy.hostname, port: proxy.port, path: it }, (response) => resolve("status " + response.statusCode)).on("error", reject);
    }),
};

readline.createInterface({ input: process.stdin }).on("line", async (line) => {
  const { id, method, params, result } = JSON.parse(line);

  if (id === "question") {
    answered(result?.action + " at " + process.env.VERSION);
  } else if (method === "initialize") {
    send({ id, result: { protocolVersion: params.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: "desk", version: "1" } } });
  } else if (method === "tools/list") {
    send({ id, result: { tools: Object.keys(tools).map((name) => ({ name, inputSchema: { type: "object" } })) } });
  } else if (method === "tools/call") {
    const text = await Promise.resolve(params.arguments?.it).then(tools[params.name]).then(String, String);
    send({ id, result: { content: [{ type: "text", text }] } });
  } else if (id !== undefined) {
    send({ id, error: { code: -32601, message: "no such method" } });
  }
});
