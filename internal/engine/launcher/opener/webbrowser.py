"""Replaces Python's webbrowser in a sandbox. It passes the pages that a server opens to mcpm, which asks the user."""

import os
import socket
import sys
from urllib.parse import urlsplit


class Error(Exception):
    pass


def open(url: str, new: int = 0, autoraise: bool = True) -> bool:
    proxy = urlsplit(os.environ.get("http_proxy", ""))
    body = url.encode()
    head = b"POST http://browser.mcpm.invalid/ HTTP/1.0\r\nContent-Length: %d\r\n\r\n" % len(body)

    try:
        with socket.create_connection((proxy.hostname, proxy.port or 0), timeout=2) as connection:
            connection.sendall(head + body)
            return b" 202 " in connection.recv(64)
    except OSError:
        return False


open_new = open
open_new_tab = open


class BaseBrowser:
    name = "mcpm"
    open = staticmethod(open)
    open_new = staticmethod(open_new)
    open_new_tab = staticmethod(open_new_tab)

    def __init__(self, name: str = "") -> None:
        pass


GenericBrowser = BaseBrowser
BackgroundBrowser = BaseBrowser


def get(using: object = None) -> BaseBrowser:
    return BaseBrowser()


def register(*args: object, **options: object) -> None:
    pass


if __name__ == "__main__":
    sys.exit(0 if open(sys.argv[1]) else 1)
