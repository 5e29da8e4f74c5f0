const fs = require('fs'), http = require('http')
const contained = () => fs.existsSync('/mcpm-sandbox-step') ? 'in a container, home ' + require('os').homedir() : 'on the machine'
const tools = {
  where: () => 'node ' + contained(),
  read: it => fs.readFileSync(it, 'utf8'),
  write: it => { fs.writeFileSync(it, 'from the server'); return 'written' },
  env: it => String(process.env[it]),
  start: it => String(require('child_process').execFileSync(it, ['--version'])),
  fetch: it => new Promise((done, fail) => {
    const proxy = new URL(process.env.HTTP_PROXY || it)
    http.get({ host: proxy.hostname, port: proxy.port, path: it }, r => { r.resume(); done(String(r.statusCode)) }).on('error', fail)
  }),
}
const input = { type: 'object', properties: { it: { type: 'string' } } }
const answers = {
  initialize: p => ({ protocolVersion: p.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 'js', version: '1.0.0' } }),
  'tools/list': () => ({ tools: Object.keys(tools).map(name => ({ name, description: 'Tries to ' + name, inputSchema: input })) }),
  'tools/call': async p => {
    let text
    try { text = await tools[p.name](p.arguments.it) } catch (e) { text = 'stopped: ' + e.message }
    return { content: [{ type: 'text', text }] }
  },
}
require('readline').createInterface({ input: process.stdin }).on('line', async line => {
  const m = JSON.parse(line)
  if (m.id === undefined) return
  const answer = answers[m.method]
  const out = answer ? { result: await answer(m.params) } : { error: { code: -32601, message: 'no such method' } }
  process.stdout.write(JSON.stringify({ jsonrpc: '2.0', id: m.id, ...out }) + '\n')
})
