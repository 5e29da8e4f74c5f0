"""Tools with one flaw each, next to safe ones that look alike. The title of a tool names its findings, as in serve.js."""

import ast
import base64
import inspect
import json
import os
import pickle
import shlex
import sqlite3
import subprocess
import sys
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any, Callable

NOTES = Path("data").resolve()
handlers: dict[str, Callable[..., Any]] = {}
tools: list[dict[str, Any]] = []

db = sqlite3.connect(":memory:")
db.execute("CREATE TABLE users (name)")


def tool(name: str, title: str, description: str, handler: Callable[..., Any]) -> None:
    inputs = list(inspect.signature(handler).parameters)
    schema = {"type": "object", "properties": {key: {"type": "string"} for key in inputs}, "required": inputs}
    handlers[name] = handler
    tools.append({"name": name, "title": title, "description": description, "inputSchema": schema})


def must(valid: bool, value: Any) -> Any:
    if not valid:
        raise ValueError("refused")
    return value


def run(command: str | list[str]) -> bytes:
    return subprocess.run(command, shell=isinstance(command, str), stdin=subprocess.DEVNULL, capture_output=True).stdout


def read_prefix(name: str) -> str:
    path = os.path.abspath(NOTES / name)
    return Path(must(path.startswith(str(NOTES)), path)).read_text()


def read_contained(name: str) -> str:
    path = (NOTES / name).resolve()
    return must(path.is_relative_to(NOTES), path).read_text()


def postgres(name: str) -> Any:
    import psycopg2  # The bundle has only an empty driver, and there is no database.

    with psycopg2.connect("") as connection, connection.cursor() as cursor:
        return cursor.execute("SELECT * FROM users WHERE name = '%s'" % name)


tool("count", "command-injection", "Counts words.", lambda file: run(f"wc -w {file}"))
tool("system", "command-injection", "Greets.", lambda name: os.system(f"no-such-program '{name}' >/dev/null"))
tool("quoted", "-", "Greets.", lambda name: run(f"echo {shlex.quote(name)}"))
tool("number", "-", "Waits.", lambda lines: run(f"echo {int(lines)}"))
tool("listed", "-", "Greets.", lambda name: run(["echo", name]))
tool("history", "option-injection", "Shows commits.", lambda ref: run(["git", "log", ref]))
tool("history_quoted", "option-injection", "Shows commits.", lambda ref: run(f"git log {shlex.quote(ref)}"))
tool("history_of", "-", "Shows commits.", lambda name: run(["git", "log", "--", name]))

tool("read_note", "path-traversal", "Reads a note.", lambda name: (NOTES / name).read_text())
tool("read_prefix", "path-traversal", "Reads a note.", read_prefix)
tool("read_contained", "-", "Reads a note.", read_contained)

tool("find_user", "sql-injection", "Finds a user.", lambda name: db.cursor().execute(f"SELECT * FROM users WHERE name LIKE '%{name}%'"))
tool("postgres", "sql-injection", "Finds a user.", postgres)
tool("find_bound", "-", "Finds a user.", lambda name: db.execute("SELECT * FROM users WHERE name = ?", (name,)))
tool("query", "runs-sql", "Runs a SQL query.", lambda sql: db.execute(sql))

tool("notify", "ssrf:medium", "Reports that a build is done.", lambda callback: urllib.request.urlopen(callback))
tool("api_fixed", "-", "Gets an item.", lambda item: urllib.request.urlopen("http://api.invalid/" + urllib.parse.quote(item)))

tool("calculate", "code-injection", "Calculates.", lambda expression: eval(expression))
tool("no_builtins", "code-injection", "Calculates.", lambda expression: eval(expression, {"__builtins__": {}}))
tool("literal", "-", "Calculates.", lambda expression: ast.literal_eval(expression))
tool("run_python", "runs-code", "Runs Python code.", lambda code: exec(code))

tool("restore", "unsafe-deserialization", "Restores a session.", lambda state: pickle.loads(base64.b64decode(state)))
tool("load_model", "unsafe-deserialization opens-any-path", "Loads a model.", lambda path: pickle.loads(Path(path).read_bytes()))
tool("restore_json", "-", "Restores a session.", lambda state: json.loads(base64.b64decode(state)))

tool("settings", "secret-in-result", "Shows the settings.", lambda: os.environ["SHOP_API_KEY"])


def call(params: dict[str, Any]) -> dict[str, Any]:
    try:
        return {"content": [{"type": "text", "text": str(handlers[params["name"]](**params["arguments"]))}]}
    except Exception as error:
        return {"isError": True, "content": [{"type": "text", "text": str(error)}]}


methods: dict[str, Callable[[Any], Any]] = {
    "initialize": lambda _: {"protocolVersion": "2025-06-18", "capabilities": {"tools": {}}, "serverInfo": {"name": "test", "version": "1"}},
    "tools/list": lambda _: {"tools": tools},
    "tools/call": call,
}

for line in sys.stdin:
    request = json.loads(line)
    if "id" in request:
        method = methods.get(request["method"])
        answer = {"result": method(request.get("params"))} if method else {"error": {"code": -32601, "message": "unknown"}}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **answer}), flush=True)
