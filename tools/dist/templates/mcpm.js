#!/usr/bin/env node
"use strict";
// Starts the program for this machine, which npm installed next to this package.
const { spawn } = require("node:child_process");
const { constants } = require("node:os");
const { isatty } = require("node:tty");

const own = require("./package.json").name;
const name = `${own}-${process.platform}-${process.arch}`;
const windows = process.platform === "win32";

let program;
try {
  program = require.resolve(`${name}/bin/${windows ? "mcpm.exe" : "mcpm"}`);
} catch {
  console.error(`error: the package ${name} is missing\n  mcpm has no program for this system, or npm was told to omit optional packages.\nhint: npm install -g ${own} --include=optional`);
  process.exit(1);
}

// A terminal sends its signals to both processes, but kill, docker stop, and MCP clients only reach this one. The handlers
// come first, so that no signal ends this process while the program runs.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", ...(windows ? ["SIGBREAK"] : ["SIGQUIT"])]) {
  const shared = windows || (signal === "SIGINT" && [0, 1, 2].some((fd) => isatty(fd)));
  process.on(signal, () => shared || child.kill(signal));
}

const child = spawn(program, process.argv.slice(2), { stdio: "inherit", env: { ...process.env, MCPM_INSTALLED_BY: "npm" } });

child.on("error", (error) => {
  console.error(`error: cannot start ${program}: ${error.message}`);
  process.exit(1);
});
child.on("exit", (status, signal) => process.exit(signal ? 128 + constants.signals[signal] : status));
