// Tools with one flaw each, next to safe ones that look alike.
const { exec, execSync, execFile, execFileSync, spawnSync } = require('child_process')
const fs = require('fs')
const path = require('path')
const vm = require('vm')
const { promisify } = require('util')
const { tool, stdio } = require('./serve.js')

const quote = (text) => `'${text.replaceAll("'", `'\\''`)}'`
const must = (valid, text) => {
  if (!valid) throw new Error('refused')
  return text
}

tool('count', 'command-injection', 'Counts words.', { file: 'A file.' }, ({ file }) => execSync(`wc -w ${file}`))
tool('probe_video', 'command-injection', 'Shows the length.', { file: 'A video.' }, ({ file }) => {
  return promisify(exec)(`no-such-program "${must(fs.existsSync(file), file)}"`)
})
tool('greet', 'command-injection', 'Greets.', { name: 'Who.' }, ({ name }) => spawnSync('echo', [`'${name}'`], { shell: true }).stdout)
tool('filtered', 'command-injection', 'Greets.', { name: 'Who.' }, ({ name }) => execSync(`echo ${must(!/[;|&$]/.test(name), name)}`))
tool('branch', 'command-injection', 'Manages tags.', { action: { enum: ['list', 'add'] }, 'tag?': 'A tag.' }, ({ action, tag }) => {
  return action === 'add' && execSync(`echo ${tag}`)
})
tool('authors', 'command-injection', 'Lists commits.', { repo: 'Path of the repository.', author: 'Who.' }, ({ repo, author }) => {
  execFileSync('git', ['rev-parse', '--git-dir'], { cwd: repo })
  return execSync(`git log --author="${author}"`, { cwd: repo })
})
tool('quoted', '-', 'Greets.', { name: 'Who.' }, ({ name }) => execSync(`echo ${quote(name)}`))
tool('escaped', '-', 'Greets.', { name: 'Who.' }, ({ name }) => execSync(`echo "${name.replace(/["$`\\]/g, '\\$&')}"`))
tool('positional', '-', 'Greets.', { name: 'Who.' }, ({ name }) => execFileSync('sh', ['-c', 'echo "$1"', 'sh', name]))
tool('validated', '-', 'Greets.', { name: 'Who.' }, ({ name }) => execSync(`echo ${must(/^\w+$/.test(name), name)}`))
tool('fixed_choices', '-', 'Shows usage.', { unit: { enum: ['k', 'm'] }, lines: { type: 'integer' } }, (a) => execSync(`df -${a.unit} | head -${a.lines}`))
tool('run_command', 'runs-commands', 'Runs a shell command.', { command: 'The command.' }, ({ command }) => execSync(command))

tool('history', 'option-injection', 'Shows commits.', { ref: 'A branch.' }, ({ ref }) => promisify(execFile)('git', ['log', '--oneline', ref]))
tool('history_of', '-', 'Shows commits.', { name: 'A name.' }, ({ name }) => execFileSync('git', ['log', '--', name]))
tool('history_checked', '-', 'Shows commits.', { ref: 'A branch.' }, ({ ref }) => execFileSync('git', ['log', must(!ref.startsWith('-'), ref)]))
tool('logs', 'option-injection:medium', 'Shows logs.', { name: 'A service.' }, ({ name }) => execFileSync('no-such-program', ['logs', name]))
tool('new_repository', '-', 'Creates a repository.', {}, () => execFileSync('git', ['init', '/tmp/new']))
tool('commit', '-', 'Commits.', { message: 'The message.' }, ({ message }) => execFileSync('git', ['commit', '-m', message]))

const notes = path.join(process.cwd(), 'data')
const inNotes = { name: 'The name of a note.' }

tool('read_note', 'path-traversal', 'Reads a note.', inNotes, ({ name }) => fs.promises.readFile(path.join(notes, name + '.md')))
tool('save_note', 'path-traversal', 'Saves a note.', inNotes, ({ name }) => fs.writeFileSync(`${notes}/${name}`, 'text'))
tool('read_prefix', 'path-traversal', 'Reads a note.', inNotes, ({ name }) => {
  const file = path.resolve(notes, name)
  return fs.readFileSync(must(file.startsWith(notes), file))
})
tool('read_real_prefix', 'path-traversal', 'Reads a note.', inNotes, async ({ name }) => {
  const file = await fs.promises.realpath(path.resolve(notes, name))
  return fs.readFileSync(must(file.startsWith(notes), file))
})
tool('inspect', 'opens-any-path', 'Shows a video.', { file: 'A video.' }, ({ file }) => execFileSync('no-such-program', [path.resolve(file)]))
tool('read_stripped', 'path-traversal', 'Reads a note.', inNotes, ({ name }) => fs.readFileSync(path.join(notes, name.replaceAll('../', ''))))
tool('read_contained', '-', 'Reads a note.', inNotes, ({ name }) => {
  const file = fs.realpathSync(path.resolve(notes, name))
  return fs.readFileSync(must(file.startsWith(notes + path.sep), file))
})
tool('read_base', '-', 'Reads a note.', inNotes, ({ name }) => fs.readFileSync(path.join(notes, path.basename(name))))
tool('read_file', 'opens-any-path', 'Reads a file.', { path: 'The absolute path.' }, (a) => fs.readFileSync(a.path))

// The bundle has only an empty driver, as if it had not been built.
const db = new (require('better-sqlite3'))('app.db')

tool('find_user', 'sql-injection', 'Finds a user.', { name: 'Who.' }, ({ name }) => db.prepare(`SELECT * FROM users WHERE name = '${name}'`).all())
tool('sort_users', 'sql-injection', 'Lists users.', { by: 'A column.' }, ({ by }) => db.prepare(`SELECT * FROM users ORDER BY ${by}`).all())
tool('find_bound', '-', 'Finds a user.', { name: 'Who.' }, ({ name }) => db.prepare('SELECT * FROM users WHERE name = ?').all(name))
tool('find_doubled', '-', 'Finds a user.', { name: 'Who.' }, ({ name }) => db.prepare(`SELECT 1 WHERE a = '${name.replaceAll("'", "''")}'`).all())
tool('count_rows', '-', 'Counts rows.', { table: 'A table.' }, ({ table }) => db.prepare(`SELECT count(*) FROM "${table.replaceAll('"', '""')}"`).all())
tool('query', 'runs-sql', 'Runs a SQL query.', { sql: 'The query.' }, ({ sql }) => db.prepare(sql).all())

tool('notify', 'ssrf:medium', 'Reports that a build is done.', { callback: 'Where to report.' }, ({ callback }) => fetch(callback, { method: 'POST' }))
tool('announce', 'ssrf:medium', 'Reports that a build is done.', { webhook: 'Where to report.' }, ({ webhook }) => fetch(webhook))
tool('discover', 'ssrf:low', 'Lists the offers of a shop.', { shop_url: 'The shop.' }, ({ shop_url }) => fetch(shop_url))
tool('api', 'ssrf', 'Gets an item.', { item: 'An item.' }, ({ item }) => fetch(`https://api.invalid${item}`))
tool('docs', 'ssrf', 'Reads only pages of docs.example.', { url: 'A page.' }, ({ url }) => fetch(must(url.startsWith('https://docs.example'), url)))
tool('region', 'ssrf', 'Gets a status.', { region: 'A region.' }, ({ region }) => fetch(`https://${region}.api.invalid/`))
tool('api_fixed', '-', 'Gets an item.', { item: 'An item.' }, ({ item }) => fetch(`https://api.invalid/items/${item}`))
tool('tenant', '-', 'Gets a team.', { team: 'A team.' }, ({ team }) => fetch(`https://${must(/^[\w.]+$/.test(team), team)}.api.invalid/`))
tool('docs_checked', '-', 'Reads only pages of docs.example.', { url: 'A page.' }, ({ url }) => fetch(must(new URL(url).host === 'docs.example', url)))
tool('fetch', 'fetches-urls', 'Fetches a URL.', { url: 'The URL.' }, ({ url }) => fetch(url))

tool('calculate', 'code-injection', 'Calculates.', { expression: 'A formula.' }, ({ expression }) => eval(expression))
tool('render', 'code-injection', 'Fills a template.', { text: 'A template.' }, ({ text }) => new Function('return `' + text + '`')())
tool('select', 'code-injection', 'Filters items.', { rule: 'A rule.' }, ({ rule }) => vm.runInNewContext(rule, {}))
tool('digits', '-', 'Calculates.', { expression: 'A formula.' }, ({ expression }) => eval(must(/^[\d+*/() -]+$/.test(expression), expression)))
tool('parse', '-', 'Parses JSON.', { text: 'JSON.' }, ({ text }) => JSON.parse(text))
tool('run_js', 'runs-code', 'Runs JavaScript.', { code: 'The code.' }, ({ code }) => eval(code))

tool('settings', 'secret-in-result', 'Shows the settings.', {}, () => process.env.SHOP_API_KEY)
tool('sign_in', 'secret-in-log', 'Signs in.', {}, () => console.error('using', process.env.SHOP_TOKEN))
tool('masked', '-', 'Shows the settings.', {}, () => process.env.SHOP_PASSWORD.slice(0, 4) + '...')
tool('key_file', '-', 'Signs in.', {}, () => fs.readFileSync(path.resolve('/etc', process.env.SHOP_SSH_KEY)))
tool('public', '-', 'Shows the settings.', {}, () => process.env.SHOP_PUBLIC_KEY)

stdio()
