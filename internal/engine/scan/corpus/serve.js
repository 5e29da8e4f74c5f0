// A minimal MCP server on stdio. `handlers` has a function for each tool that does more than answer "ok".
const { declared, instructions } = require("./listed.json");

module.exports = (handlers = {}, { catchErrors = true } = {}) => {
  const send = (message) => process.stdout.write(JSON.stringify({ jsonrpc: "2.0", ...message }) + "\n");
  const tool = ({ schema, ...rest }) => ({ ...rest, inputSchema: schema ?? { type: "object" } });
  const server = { tools: declared.tools, changed: () => send({ method: "notifications/tools/list_changed" }) };

  const methods = {
    initialize: (params) => ({
      protocolVersion: params.protocolVersion,
      capabilities: { tools: { listChanged: true }, resources: {}, prompts: {} },
      serverInfo: { name: "corpus", version: "1.0.0" },
      instructions: instructions || undefined,
    }),
    ping: () => ({}),
    "tools/list": () => ({ tools: server.tools.map(tool) }),
    "resources/list": () => ({ resources: declared.resources ?? [] }),
    "resources/templates/list": () => ({ resourceTemplates: [] }),
    "prompts/list": () => ({ prompts: (declared.prompts ?? []).map(({ schema, ...rest }) => ({ ...rest, arguments: schema })) }),
    "tools/call": async (params) => {
      try {
        const result = await handlers[params.name]?.(params.arguments ?? {}, server);
        return { content: [{ type: "text", text: String(result ?? "ok") }] };
      } catch (error) {
        if (!catchErrors) throw error;
        return { isError: true, content: [{ type: "text", text: "failed" }] };
      }
    },
  };

  require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
    let request;
    try {
      request = JSON.parse(line);
    } catch {
      return send({ id: null, error: { code: -32700, message: "invalid JSON" } });
    }

    const { id, method, params } = request ?? {};
    if (id === undefined || method === undefined) return;
    if (!Object.hasOwn(methods, method)) return send({ id, error: { code: -32601, message: "unknown method" } });
    send({ id, result: await methods[method](params ?? {}) });
  });

  return server;
};
