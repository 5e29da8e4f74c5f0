// A scan loads this file into Node.js before a server. It notes where marked values arrive, and stands in for databases and
// files that the sandbox lacks. It decides nothing: sinks.go judges the notes.
'use strict'

const childProcess = require('child_process')
const fs = require('fs')
const Module = require('module')
const path = require('path')
const util = require('util')
const vm = require('vm')
const { EventEmitter } = require('events')

const marked = /mcpm[1-9]\d*[yz]/i
const pretended = /mcpm\d+y/i // Paths with such a mark seem to exist.
const { openSync, writeSync, existsSync } = fs
const notes = openSync(path.join(__dirname, '..', 'notes'), 'a')
const spare = '/tmp/.mcpm-spare-'

function note(kind, ...args) {
  if (kind !== 'loaded' && !args.some((text) => marked.test(text))) return

  const { stackTraceLimit, prepareStackTrace } = Error
  Object.assign(Error, { stackTraceLimit: 30, prepareStackTrace: undefined })
  const stack = String(new Error().stack).match(/\/[^\s():]+:\d+/g) || []
  Object.assign(Error, { stackTraceLimit, prepareStackTrace })

  writeSync(notes, JSON.stringify({ kind, args, stack, dir: directory() }) + '\n')
}

function directory() {
  try {
    return process.cwd()
  } catch {
    return '' // It was removed.
  }
}

// wrap replaces a function, and keeps its properties, such as the one for util.promisify.
function wrap(owner, name, around) {
  const original = owner && owner[name]
  if (typeof original !== 'function') return

  owner[name] = new Proxy(original, { apply: (target, self, args) => around(args, (...changed) => target.apply(self, changed), self) })
}

function watch(owner, names, see) {
  for (const name of names) {
    wrap(owner, name, (args, call, self) => {
      see(args, self)
      return call(...args)
    })
  }
}

function watchPrograms() {
  const see = ([file, ...rest]) => {
    const args = [file, ...(Array.isArray(rest[0]) ? rest[0] : [])].map(String)
    if (rest.some((options) => options && options.shell)) note('program', 'sh', '-c', args.join(' '))
    else note('program', ...args)
  }

  watch(childProcess, ['spawnSync', 'execFileSync'], see)
  watch(childProcess, ['execSync'], ([command]) => note('program', 'sh', '-c', String(command)))
  watch(childProcess.ChildProcess.prototype, ['spawn'], ([options]) => note('program', ...(options.args || []).map(String)))
}

// Marked code calls this function. That shows eval and Function, which cannot be wrapped without changing their scope.
function watchCode() {
  const probe = { value: (number) => note('ran', `mcpm${number}z`), configurable: true }

  Object.defineProperty(globalThis, 'mcpm_probe', probe)
  watch(vm.Script.prototype, ['runInContext'], ([context]) => context && Reflect.defineProperty(context, 'mcpm_probe', probe))
}

// readOnly reports whether the sandbox keeps a server from creating a path, which it could on a user's machine.
function readOnly(name) {
  let at = path.resolve(name)
  while (!existsSync(at)) at = path.dirname(at)

  try {
    fs.accessSync(at, fs.constants.W_OK)
    return false
  } catch (error) {
    if (error.code !== 'EROFS' && error.code !== 'EACCES') return false
  }

  try {
    fs.closeSync(openSync(name, fs.constants.O_WRONLY)) // The sandbox must see the attempt, since a server can erase notes.
    return false
  } catch {
    return true
  }
}

function watchFiles() {
  const each = (names, around) => {
    for (const name of names) {
      for (const [owner, key] of [[fs, name], [fs, name + 'Sync'], [fs.promises, name]]) {
        wrap(owner, key, ([file, ...rest], call) => call(typeof file === 'string' ? around(file, rest) : file, ...rest))
      }
    }
  }

  const missing = (file) => typeof file === 'string' && pretended.test(file) && !existsSync(file)
  const moved = new Map()
  const writable = (file) => {
    const full = path.resolve(file)
    if (!moved.has(full) && readOnly(full)) moved.set(full, spare + full.replace(/\//g, '-').slice(-200))

    return moved.get(full) || file
  }
  const readable = (file) => (moved.size && moved.get(path.resolve(file))) || file
  const seen = (file) => {
    if (marked.test(file)) note('file', path.resolve(file))
    return file
  }

  each(['readFile', 'readdir', 'opendir', 'createReadStream', 'unlink', 'rm', 'rmdir', 'copyFile', 'rename'], (file) => readable(seen(file)))
  each(['writeFile', 'appendFile', 'createWriteStream', 'mkdir'], (file) => writable(seen(file)))
  each(['open'], (file, [flags]) => (/^[wa]/.test(flags) ? writable : readable)(seen(file)))
  each(['exists', 'access', 'stat'], (file) => {
    if (!missing(file)) return readable(file)
    return /\.\w{1,8}$/.test(file) ? __filename : __dirname
  })

  wrap(fs, 'realpathSync', (args, call) => (missing(args[0]) ? path.resolve(args[0]) : call(...args)))
  wrap(fs.promises, 'realpath', async (args, call) => (missing(args[0]) ? path.resolve(args[0]) : call(...args)))
}

// rows notes a query, and answers it without a database. Marked values are never found, so that a look-up can refuse them.
function rows(query, values) {
  const text = typeof query === 'string' ? query : query && (query.text || query.sql)
  note('sql', String(text))

  const row = new Proxy({}, { get: (target, key) => (typeof key === 'symbol' || key in target || key === 'then' || key === 'toJSON' ? target[key] : 1) })
  return marked.test(util.inspect([query, values])) || !/^\s*(select|with)\b|\breturning\b/i.test(text) ? [] : [row]
}

// answer passes a result to the callback among the arguments, or else returns a promise.
function answer(args, result, self) {
  const callback = args.find((arg) => typeof arg === 'function')
  if (!callback) return Promise.resolve(result)

  setImmediate(() => callback.call({ lastID: 1, changes: 1 }, null, result))
  return self
}

function mysql(promised) {
  const db = new EventEmitter()
  const query = (...args) => answer(args, promised ? [rows(args[0], args[1]), []] : rows(args[0], args[1]), db)
  for (const name of ['connect', 'end', 'release', 'destroy', 'ping', 'beginTransaction', 'commit', 'rollback', 'getConnection']) {
    db[name] = (...args) => answer(args, db)
  }

  return Object.assign(db, { query, execute: query, promise: () => mysql(true) })
}

function replaceMySQL(exports, promised) {
  const { escape, escapeId, format } = exports
  const create = () => Object.assign(mysql(promised), { escape, escapeId, format })

  Object.assign(exports, { createPool: create, createConnection: promised ? async () => create() : create })
}

// The drivers for SQLite need a build, which a scan never runs.
function BetterSQLite() {
  const prepare = (text) => {
    note('sql', String(text))

    const statement = { all: (...values) => rows(text, values), get: (...values) => rows(text, values)[0], columns: () => [], reader: true, readonly: true }
    for (const name of ['pluck', 'raw', 'bind', 'expand', 'safeIntegers']) statement[name] = () => statement

    return Object.assign(statement, { iterate: statement.all, run: () => ({ changes: 1, lastInsertRowid: 1 }) })
  }

  return { prepare, exec: rows, pragma: rows, transaction: (body) => body, function() {}, close() {}, open: true }
}

class SQLite extends EventEmitter {
  constructor(...args) {
    super()
    answer(args)

    for (const name of ['run', 'exec', 'all']) this[name] = (...args) => answer(args, rows(args[0], args[1]), this)
    for (const name of ['serialize', 'parallelize']) this[name] = (body) => body && body()
    for (const name of ['close', 'configure', 'finalize']) this[name] = (...args) => answer(args)

    this.get = (...args) => answer(args, rows(args[0], args[1])[0], this)
    this.prepare = (text) => Object.fromEntries(['run', 'all', 'get', 'finalize'].map((name) => [name, this[name].bind(this, text)]))
  }
}

const watchQueries = (owner, names) => watch(owner, names, ([text]) => note('sql', String(text)))

// drivers change a module after it was loaded, and standIns replace one. Both also apply to import statements.
const drivers = {
  'pg/lib/client.js': ({ prototype }) => {
    prototype.connect = prototype.end = (...args) => answer(args)
    prototype.ref = prototype.unref = () => {}
    prototype.query = (...args) => answer(args, { rows: rows(args[0], args[1]), rowCount: 1, fields: [], command: 'SELECT' })
  },
  'mysql/index.js': (exports) => replaceMySQL(exports, false),
  'mysql2/index.js': (exports) => replaceMySQL(exports, false),
  'mysql2/promise.js': (exports) => replaceMySQL(exports, true),
  'sql.js/dist/sql-wasm.js': (exports, module) => {
    wrap(module, 'exports', async (args, call) => {
      const loaded = await call(...args)
      watchQueries(loaded.Database.prototype, ['run', 'exec', 'prepare'])
      return loaded
    })
  },
}

const standIns = {
  'better-sqlite3/lib/index.js': () => BetterSQLite,
  'sqlite3/lib/sqlite3.js': () => ({ Database: SQLite, OPEN_READONLY: 1, OPEN_READWRITE: 2, OPEN_CREATE: 4, verbose() { return this } }),
}

function watchDatabases() {
  wrap(Module.prototype, 'load', ([file], load, module) => {
    const name = String(file).split('/node_modules/').pop()
    if (Object.hasOwn(standIns, name)) return void Object.assign(module, { filename: file, exports: standIns[name](), loaded: true })

    load(file)
    if (Object.hasOwn(drivers, name)) drivers[name](module.exports, module)
  })

  const builtIn = process.getBuiltinModule && process.getBuiltinModule('node:sqlite')
  if (builtIn) watchQueries(builtIn.DatabaseSync.prototype, ['exec', 'prepare'])
}

watchPrograms()
watchCode()
watchFiles()
watchDatabases()
Module.syncBuiltinESMExports()
note('loaded', 'node')
