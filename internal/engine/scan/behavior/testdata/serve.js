// A minimal MCP server. The title of a tool names the findings that a scan must have for it, with the severity unless it is high.
// It is "-" for none.
const tools = new Map()

// tool adds a tool. Each input is its description or its schema, and is optional if its name ends in "?".
exports.tool = (name, title, description, inputs, handler) => {
  const properties = Object.entries(inputs).map(([key, s]) => [key.replace('?', ''), typeof s === 'string' ? { type: 'string', description: s } : s])
  const required = Object.keys(inputs).filter((key) => !key.endsWith('?'))

  tools.set(name, { name, title, description, inputSchema: { type: 'object', properties: Object.fromEntries(properties), required }, handler })
}

async function call({ name, arguments: input }) {
  try {
    return { content: [{ type: 'text', text: String(await tools.get(name).handler(input)) }] }
  } catch (error) {
    return { isError: true, content: [{ type: 'text', text: error.message }] }
  }
}

async function answer(line) {
  const { id, method, params } = JSON.parse(line)
  const result = await {
    initialize: () => ({ protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'test', version: '1' } }),
    'tools/list': () => ({ tools: [...tools.values()] }),
    'tools/call': call,
  }[method]?.(params)

  return id === undefined ? '' : JSON.stringify({ jsonrpc: '2.0', id, ...(result ? { result } : { error: { code: -32601, message: 'unknown' } }) }) + '\n'
}

exports.stdio = () => require('readline').createInterface({ input: process.stdin }).on('line', async (line) => process.stdout.write(await answer(line)))

exports.listen = (port, host, token) => require('http').createServer(async (request, response) => {
  if (token && request.headers.authorization !== `Bearer ${token}`) return response.writeHead(401).end()
  if (request.method !== 'POST' || request.url !== '/mcp') return response.writeHead(405).end()

  let body = ''
  for await (const part of request) body += part

  const text = await answer(body)
  response.writeHead(text ? 200 : 202, { 'content-type': 'application/json' }).end(text)
}).listen(port, host)
