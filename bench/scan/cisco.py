"""Reads lists of tools, and prints the highest severity that the offline YARA analyzer reports for each list."""
import asyncio
import json
import os
import sys
import tempfile

os.environ["LITELLM_LOCAL_MODEL_COST_MAP"] = "True"  # or a dependency downloads prices when it is imported


def refuse_network(event, _):
    if event in ("socket.connect", "socket.getaddrinfo"):
        raise OSError("the comparison runs offline")


sys.addaudithook(refuse_network)

from mcpscanner.core.analyzers.static_analyzer import StaticAnalyzer  # noqa: E402
from mcpscanner.core.analyzers.yara_analyzer import YaraAnalyzer  # noqa: E402


async def main():
    scanner, highest = StaticAnalyzer(analyzers=[YaraAnalyzer()]), []

    with tempfile.TemporaryDirectory() as directory:
        for tools in json.load(sys.stdin):
            path = os.path.join(directory, "tools.json")
            with open(path, "w") as file:
                json.dump({"tools": tools}, file)

            found = {f.severity for result in await scanner.scan_tools_file(path) for f in result["findings"]}
            highest.append("HIGH" if "HIGH" in found else min(found, default=""))

    print(json.dumps(highest))


asyncio.run(main())
