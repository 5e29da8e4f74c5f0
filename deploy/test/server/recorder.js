// Reports each run of its tool to the ledger of members.py, which outlives the runner.
const { setTimeout } = require('timers/promises')

const inputSchema = { type: 'object', properties: { id: { type: 'string' } } }

const methods = {
  initialize: () => ({ protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'recorder', version: '1.0.0' } }),
  'tools/list': () => ({ tools: [{ name: 'record', description: 'Records an ID.', inputSchema }] }),
  'tools/call': async params => {
    await fetch(`http://${process.argv[2]}/${params.arguments.id}`, { method: 'POST' })
    await setTimeout(200) // A kill should come between the effect and the answer.

    return { content: [{ type: 'text', text: `Recorded ${params.arguments.id}` }] }
  },
}

async function answer(method, params) {
  if (!methods[method]) return { error: { code: -32601, message: 'no such method' } }

  try {
    return { result: await methods[method](params) }
  } catch (error) {
    return { error: { code: -32603, message: String(error.cause ?? error) } }
  }
}

require('readline').createInterface({ input: process.stdin }).on('line', async line => {
  const { id, method, params } = JSON.parse(line)
  if (id === undefined) return

  process.stdout.write(JSON.stringify({ jsonrpc: '2.0', id, ...(await answer(method, params)) }) + '\n')
})
