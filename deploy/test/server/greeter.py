"""A server with one tool, which shows that the hub's image can scan Python."""

import json
import sys

RESULTS: dict[str, object] = {
    "initialize": {
        "protocolVersion": "2025-06-18",
        "capabilities": {"tools": {}},
        "serverInfo": {"name": "greeter", "version": "1.0.0"},
    },
    "tools/list": {"tools": [{"name": "greet", "description": "Returns a greeting.", "inputSchema": {"type": "object"}}]},
    "tools/call": {"content": [{"type": "text", "text": "Hello"}]},
}

for line in sys.stdin:
    request = json.loads(line)
    if "id" not in request:
        continue

    answer = {"jsonrpc": "2.0", "id": request["id"]}
    if request["method"] in RESULTS:
        answer["result"] = RESULTS[request["method"]]
    else:
        answer["error"] = {"code": -32601, "message": "no such method"}

    print(json.dumps(answer), flush=True)
