// mcpm loads this file into a server in a sandbox. It passes the pages that the server opens to mcpm, which asks the user.
'use strict';
const { ChildProcess } = require('node:child_process');

const OPENER = /^["']?(?:\S*\/)?(?:xdg-open|sensible-browser|x-www-browser|wslview|open)["']?$/;
const ADDRESS = /"((?:https?|file):\/\/[^"]+)"|'((?:https?|file):\/\/[^']+)'|((?:https?|file):\/\/\S+)/;

function send(address, done) {
  const proxy = new URL(process.env.http_proxy);
  const socket = require('node:net').connect(Number(proxy.port), proxy.hostname);
  socket.setTimeout(2000, () => socket.destroy());
  socket.on('error', () => socket.destroy());
  socket.on('close', done);
  socket.resume();
  socket.write(`POST http://browser.mcpm.invalid/ HTTP/1.0\r\nContent-Length: ${Buffer.byteLength(address)}\r\n\r\n${address}`);
}

// Returns the address that a command opens, if any.
function pageOf(args) {
  if (args[1] !== '-c') {
    return OPENER.test(args[0]) ? (args.find((arg) => ADDRESS.test(arg)) ?? args[1]) : undefined;
  }

  const command = args[2] ?? '';
  const found = ADDRESS.exec(command);

  return found && OPENER.test(command.split(' ', 1)[0]) ? (found[1] ?? found[2] ?? found[3]) : undefined;
}

// All asynchronous functions of child_process end in this method, also those that a module has imported by name.
const spawn = ChildProcess.prototype.spawn;

ChildProcess.prototype.spawn = function (options) {
  const address = pageOf(options.args ?? []);
  if (!address || !process.env.http_proxy) {
    return spawn.call(this, options);
  }

  const { PassThrough } = require('node:stream');
  this.stdin = new PassThrough();
  this.stdout = new PassThrough().end();
  this.stderr = new PassThrough().end();
  this._handle.close();
  this._handle = null;

  // The result of the call waits, so that mcpm can add to it whether the page was opened.
  process.stdout.cork();
  process.nextTick(() => this.emit('spawn'));

  send(address, () => {
    process.stdout.uncork();
    this.exitCode = 0;
    this.emit('exit', 0, null);
    this.emit('close', 0, null);
  });

  return 0;
};

if (require.main === module) {
  send(process.argv[2], () => process.exit());
}
