"""Compiles the modules that a program is about to import, without running any of them.

The arguments are the directory of the packages, that of the bytecode, and the module that the program starts with.
"""

import os
import re
import sys
from collections import deque
from contextlib import suppress
from importlib.machinery import SourceFileLoader
from importlib.util import cache_from_source

MAX_SOURCE = 2 << 20

STATEMENT = re.compile(
    r"^(?P<deferring>def |async |class |if .*TYPE_CHECKING)|^(?:try|if|else|with)\b"
    r"|^(?P<indent> *)(?:import +(?P<plain>[\w.]+)|from +(?P<dots>\.*)(?P<name>[\w.]*) +import +(?P<members>\([^()]*|.*))",
    re.M | re.A,
)


def source_of(tree: str, module: str) -> "str | None":
    base = os.path.join(tree, *module.split("."))
    for path in (os.path.join(base, "__init__.py"), base + ".py"):
        if os.path.isfile(path) and os.path.getsize(path) <= MAX_SOURCE:
            return path
    return None


def imports_in(source: str, package: "list[str]") -> "tuple[list[str], list[str]]":
    """Returns the modules that are imported at once, and those that may be later. An imported name may be a module, too."""
    at_once: "list[str]" = []
    later: "list[str]" = []
    deferring = False
    for found in STATEMENT.finditer(source):
        if found["indent"] is None:
            deferring = bool(found["deferring"])
            continue
        above = package[: len(package) - len(found["dots"]) + 1] if found["dots"] else []
        module = found["plain"] or ".".join(filter(None, above + [found["name"]]))
        members = re.findall(r"\b[a-z_]\w*", found["members"] or "")
        modules = later if deferring and found["indent"] else at_once
        modules.append(module)
        modules.extend(module + "." + member for member in members)
    return at_once, later


def precompile(module: str, path: str) -> None:
    if os.path.exists(cache_from_source(path)):
        return
    with suppress(Exception):  # The program reports the modules that it cannot import.
        SourceFileLoader(module, path).get_code(module)


def main(tree: str, cache: str, first: str) -> None:
    with suppress(AttributeError, OSError):
        os.nice(10)  # On a busy machine, the program itself comes first.

    sys.pycache_prefix = cache
    sys.dont_write_bytecode = False

    # The program takes the imports of a module from first to last. Taking the last one first avoids doing the same work.
    waiting = [first]
    deferred: "deque[str]" = deque()
    seen = {""}
    while waiting or deferred:
        module = waiting.pop() if waiting else deferred.popleft()
        if module in seen:
            continue
        seen.add(module)
        parent = module.rpartition(".")[0]
        waiting.append(parent)
        path = source_of(tree, module)
        if not path:
            continue
        precompile(module, path)
        package = module if path.endswith("__init__.py") else parent
        with open(path, "rb") as file:
            at_once, later = imports_in(file.read().decode("latin-1"), package.split("."))
        waiting.extend(at_once)
        deferred.extend(later)


main(*sys.argv[1:])
