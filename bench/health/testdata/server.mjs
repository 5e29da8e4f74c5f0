// Servers of both major versions of the TypeScript SDK. Usage: node server.mjs PORT
import { createServer } from 'node:http'
import { McpServer as OlderServer } from '@modelcontextprotocol/sdk/server/mcp.js'
import { SSEServerTransport } from '@modelcontextprotocol/sdk/server/sse.js'
import { StreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/streamableHttp.js'
import { McpServer, createMcpHandler } from '@modelcontextprotocol/server'
import { toNodeHandler } from '@modelcontextprotocol/node'

function withTool(Server) {
  const server = new Server({ name: 'typescript', version: '1.0.0' })
  server.registerTool('ping', { description: 'Answers.' }, () => ({ content: [{ type: 'text', text: 'pong' }] }))
  return server
}

const current = toNodeHandler(createMcpHandler(() => withTool(McpServer)))
const sessions = new Map()

createServer(async (req, res) => {
  const url = new URL(req.url, 'http://127.0.0.1')
  if (url.pathname === '/mcp') return current(req, res)
  if (url.pathname === '/messages') return sessions.get(url.searchParams.get('sessionId')).handlePostMessage(req, res)

  if (url.pathname === '/sse') {
    const stream = new SSEServerTransport('/messages', res)
    sessions.set(stream.sessionId, stream)
    return withTool(OlderServer).connect(stream)
  }

  let transport = sessions.get(req.headers['mcp-session-id'])
  if (!transport) {
    transport = new StreamableHTTPServerTransport({ sessionIdGenerator: () => crypto.randomUUID(), onsessioninitialized: (id) => sessions.set(id, transport) })
    await withTool(OlderServer).connect(transport)
  }
  return transport.handleRequest(req, res)
}).listen(Number(process.argv[2]), '127.0.0.1')
