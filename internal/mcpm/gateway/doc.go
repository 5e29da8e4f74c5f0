// Package gateway combines several MCP servers into one. It starts the servers of a project when they are first
// needed, merges their tools, prompts and resources into one list with unique names, and routes calls to them. Requests
// of servers go back to the client. Arguments and results are forwarded unchanged.
package gateway
