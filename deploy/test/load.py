"""Reads from a hub until SIGTERM, for at most 30 minutes, and fails if a read fails. It repeats no request.

Usage: load.py URL...
"""

import http.client
import signal
import sys
import threading
import time
import urllib.request

PATHS = ["/api/v1/servers", "/api/v1/servers/%40acme%2Fgreeter", "/v0.1/servers?search=greet", "/api/v1/search?q=greeter", "/"]
READERS = 2
PAUSE = 0.05

stop = threading.Event()
failures: list[str] = []
successes: list[int] = []


def read(url: str) -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    count = 0
    while not stop.wait(PAUSE):
        address = url + PATHS[count % len(PATHS)]
        count += 1
        try:
            with opener.open(address, timeout=20) as response:
                successes.append(len(response.read()))
        except (OSError, http.client.HTTPException) as error:
            failures.append(f"{time.strftime('%X')} {address}: {error}")


signal.signal(signal.SIGTERM, lambda *_: stop.set())
readers = [threading.Thread(target=read, args=(url,)) for url in sys.argv[1:] * READERS]
for reader in readers:
    reader.start()

stop.wait(1800)
stop.set()
for reader in readers:
    reader.join()

print(f"{len(successes) + len(failures)} reads, {len(failures)} failed", *failures[:20], sep="\n")
sys.exit(1 if failures or not successes else 0)
