"""A scan loads this file into Python before a server.

It notes where marked values arrive, and stands in for databases and files that the sandbox lacks. It decides nothing:
sinks.go judges the notes.
"""

from __future__ import annotations

import builtins
import errno
import io
import json
import os
import re
import sys
from typing import Any, Callable

MARKED = re.compile(r"mcpm[1-9]\d*[yz]", re.I)
PRETENDED = re.compile(r"mcpm\d+y", re.I)  # Paths with such a mark seem to exist.
HERE = os.path.dirname(__file__)
SPARE = "/tmp/.mcpm-spare-"
FILE_EVENTS = {"open", "os.listdir", "os.scandir", "os.remove", "os.rmdir", "os.mkdir", "os.rename", "shutil.rmtree", "sqlite3.connect"}

notes = os.open(os.path.join(os.path.dirname(HERE), "notes"), os.O_WRONLY | os.O_APPEND)
moved: dict[str, str] = {}


def text_of(value: Any) -> str:
    return os.fsdecode(value) if isinstance(value, (str, bytes, os.PathLike)) else ""


def query_of(value: Any) -> str:
    """Psycopg also takes pieces of a query. It quotes all of them but those of the class SQL."""
    if type(value).__name__ == "Composed":
        return "".join(map(query_of, value))
    if type(value).__name__ == "SQL":
        return text_of(getattr(value, "string", None) or getattr(value, "_obj", None))
    return text_of(value)


def directory() -> str:
    try:
        return os.getcwd()
    except OSError:  # It was removed.
        return ""


def note(kind: str, *args: str) -> None:
    if kind != "loaded" and not any(MARKED.search(arg) for arg in args):
        return

    stack: list[str] = []
    frame: Any = sys._getframe(1)
    while frame and len(stack) < 30:
        stack.append(f"{frame.f_code.co_filename}:{frame.f_lineno}")
        frame = frame.f_back

    os.write(notes, json.dumps({"kind": kind, "args": args, "stack": stack, "dir": directory()}).encode() + b"\n")


def audit(event: str, args: tuple[Any, ...]) -> None:
    if event in FILE_EVENTS:
        if MARKED.search(text_of(args[0])):
            note("file", os.path.abspath(text_of(args[0])))
    elif event in ("subprocess.Popen", "os.exec", "os.posix_spawn"):
        note("program", *map(text_of, args[1]))
    elif event == "os.system":
        note("program", "sh", "-c", text_of(args[0]))
    elif event == "exec" and getattr(args[0], "co_filename", "/")[:1] != "/":
        note_attributes(args[0])


def note_attributes(code: Any) -> None:
    """Code without builtins cannot call the probe, but gets them back through attributes."""
    if "__class__" in code.co_names:
        note("ran", *filter(MARKED.fullmatch, code.co_names))

    for inner in code.co_consts:
        if hasattr(inner, "co_names"):
            note_attributes(inner)


def probe(number: int) -> int:
    """Marked code, pickles, and YAML call this function."""
    note("ran", f"mcpm{number}z")
    return 1


def wrap(owner: Any, name: str, around: Callable[..., Any]) -> None:
    original = getattr(owner, name)

    class Wrapper:  # Unlike a function, it does not become a method in a class, just as the builtin that it replaces.
        __name__ = __qualname__ = name

        def __call__(self, *args: Any, **named: Any) -> Any:
            return around(original, *args, **named)

    wrapper = Wrapper()
    setattr(owner, name, wrapper)

    for supported in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
        if original in supported:
            supported.add(wrapper)


def with_spare(original: Callable[..., Any], *args: Any, **named: Any) -> Any:
    """Lets a server create files that it could create on a user's machine."""
    name = text_of(args[0]) if args else ""
    try:
        return original(*args, **named) if name not in moved else original(moved[name], *args[1:], **named)
    except OSError as error:
        if not name or name in moved or (error.errno != errno.EROFS and os.path.dirname(name) not in moved):
            raise

        spare = SPARE + os.path.abspath(name).replace("/", "-")[-200:]
        result = original(spare, *args[1:], **named)
        moved[name] = spare
        return result


def stat(original: Callable[..., Any], path: Any, *args: Any, **named: Any) -> Any:
    try:
        return original(path, *args, **named)
    except FileNotFoundError:
        name = text_of(path)
        if name in moved:
            return original(moved[name])
        if PRETENDED.search(name):
            return original(__file__ if re.search(r"\.\w{1,8}$", name) else HERE)
        raise


class Row(dict):  # type: ignore[type-arg]
    def __missing__(self, key: Any) -> int:
        return 1


class Rows(list):  # type: ignore[type-arg]
    def __await__(self) -> Any:
        yield from ()
        return self


class Database:
    """Stands in for a pool, a connection, and a cursor, with and without await. It finds no marked values, so that a look-up can refuse them."""

    description, rowcount, lastrowid, closed, found = (), 0, 1, False, False

    def __init__(self, *args: Any, **named: Any) -> None:
        pass

    def __class_getitem__(cls, item: Any) -> Any:
        return cls

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return lambda *args, **named: self

    def execute(self, query: Any = "", *args: Any, **named: Any) -> Any:
        note("sql", query_of(query))
        self.found = not MARKED.search(repr((query, args, named)))
        return self

    executemany = prepare = execute

    def fetch(self, *args: Any, **named: Any) -> Any:
        self.execute(*args, **named)
        return Rows()

    def fetchall(self, *args: Any) -> Any:
        return Rows()

    fetchmany = fetchall

    def fetchone(self) -> Any:
        return Row({0: 1}) if self.found else None

    async def fetchrow(self, *args: Any, **named: Any) -> Any:
        return self.execute(*args, **named).fetchone()

    async def fetchval(self, *args: Any, **named: Any) -> Any:
        return 1 if self.execute(*args, **named).found else None

    def __iter__(self) -> Any:
        return iter(())

    def __await__(self) -> Any:
        yield from ()
        return self

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *args: Any) -> None:
        pass

    async def __aenter__(self) -> Any:
        return self

    async def __aexit__(self, *args: Any) -> None:
        pass


def noting(base: Any, names: tuple[str, ...] = ("execute", "executemany", "executescript")) -> Any:
    """Returns a subclass whose methods note their query."""

    def method(name: str) -> Any:
        def run(self: Any, query: Any, *args: Any, **named: Any) -> Any:
            note("sql", text_of(query))
            return getattr(base, name)(self, query, *args, **named)

        return run

    return type(base.__name__, (base,), {name: method(name) for name in names})


def watch_sqlite(module: Any) -> None:
    def connect(original: Any, database: Any, *args: Any, **named: Any) -> Any:
        base: Any = named.get("factory", module.Connection)
        if len(args) < 5 and hasattr(base, "cursor"):
            named["factory"] = noting(base)
            named["factory"].cursor = lambda self, factory=module.Cursor: base.cursor(self, noting(factory))

        try:
            return original(database, *args, **named)
        except module.OperationalError:
            return original(SPARE + "sqlite", *args, **named)

    wrap(module, "connect", connect)


def watch_duckdb(module: Any) -> None:
    def query(original: Any, *args: Any, **named: Any) -> Any:
        note("sql", *map(text_of, [arg for arg in args if isinstance(arg, str)][:1]))
        return original(*args, **named)

    def method(original: Any) -> Any:
        return lambda *args, **named: query(original, *args, **named)

    for name in ("execute", "sql", "query"):
        wrap(module, name, query)
        setattr(module.DuckDBPyConnection, name, method(getattr(module.DuckDBPyConnection, name)))


def use_sqlite(module: Any) -> None:
    """SQLAlchemy asks a database too much for a stand-in."""

    def create(original: Any, url: Any, **named: Any) -> Any:
        return original(url, **named) if str(url).startswith("sqlite") or "_is_async" in named else original(f"sqlite:///{SPARE}sqlite")

    wrap(module, "create_engine", create)


def replace(*names: str) -> Callable[[Any], None]:
    def change(module: Any) -> None:
        for name in names:
            owner, _, attribute = name.rpartition(".")
            setattr(getattr(module, owner) if owner else module, attribute, Database)

    return change


DRIVERS: dict[str, Callable[[Any], None]] = {
    "sqlite3.dbapi2": watch_sqlite,
    "duckdb": watch_duckdb,
    "sqlalchemy.engine.create": use_sqlite,
    "psycopg2": replace("connect"),
    "psycopg2.pool": replace("SimpleConnectionPool", "ThreadedConnectionPool"),
    "psycopg": replace("connect", "Connection.connect", "AsyncConnection.connect"),
    "psycopg_pool": replace("ConnectionPool", "AsyncConnectionPool"),
    "asyncpg": replace("connect", "create_pool"),
    "pymysql": replace("connect"),
    "aiomysql": replace("connect", "create_pool"),
    "mysql.connector": replace("connect"),
    "MySQLdb": replace("connect"),
    "pymssql": replace("connect"),
    "pyodbc": replace("connect"),
}


class Finder:
    """Changes a driver as soon as it is imported."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        if name not in DRIVERS:
            return None

        from importlib.machinery import PathFinder

        spec: Any = PathFinder.find_spec(name, path)
        if spec and spec.loader:

            def load(original: Any, module: Any) -> None:
                original(module)
                try:
                    DRIVERS[name](module)
                except (AttributeError, TypeError):
                    pass  # Another version of the driver must still run.

            wrap(spec.loader, "exec_module", load)

        return spec


if not hasattr(builtins, "mcpm_probe"):
    vars(builtins)["mcpm_probe"] = probe
    sys.meta_path.insert(0, Finder())
    sys.addaudithook(audit)
    wrap(os, "stat", stat)
    wrap(os, "mkdir", with_spare)
    wrap(io, "open", with_spare)
    vars(builtins)["open"] = io.open
    note("loaded", "python")
