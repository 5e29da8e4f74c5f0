"""A server of either major version of the Python SDK. Usage: python server.py PORT TRANSPORT"""

import sys

port, transport = int(sys.argv[1]), sys.argv[2]

try:
    from mcp.server.mcpserver import MCPServer

    server, options = MCPServer("python", log_level="CRITICAL"), {"host": "127.0.0.1", "port": port}
except ImportError:
    from mcp.server.fastmcp import FastMCP

    server, options = FastMCP("python", host="127.0.0.1", port=port, log_level="CRITICAL"), {}


@server.tool()
def ping() -> str:
    """Answers."""
    return "pong"


server.run(transport, **options)
