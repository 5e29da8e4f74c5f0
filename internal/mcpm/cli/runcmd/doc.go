// Package runcmd has the commands that start servers: run, test, gateway, try, tools, call, and status. It connects each
// server to its sandbox, its guard, and its meters, and has the commands for those: allow, accept, log, metrics, and
// analytics.
//
// auth signs in to remote servers by the MCP authorization specification (OAuth 2.1 with PKCE, RFC 9728, RFC 8414).
// mcp runs mcpm itself as an MCP server. Each of its tools runs a command with --json, so both give the same results.
package runcmd
