"""Members sign in once with OAuth, and call @crew/office in one session each, until SIGTERM or for 10 minutes.

No call is repeated. The server reports each run to the ledger in this process. The test fails if a call runs twice, or if
a token or a session is refused. Each answer adds the member's name to answers.txt.

Usage: members.py HUB LEDGER PASSWORD MEMBER...
"""

import base64
import hashlib
import http.client
import http.server
import json
import secrets
import signal
import sys
import threading
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple
from urllib.parse import parse_qs, urlencode, urlsplit

HUB, LEDGER, PASSWORD, *MEMBERS = sys.argv[1:]
ENDPOINT = "/connect/crew/office"
CALLBACK = "http://127.0.0.1:1/back"
JSON = {"Content-Type": "application/json", "Accept": "application/json, text/event-stream"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
CALLERS = 2
PAUSE = 0.15

stop = threading.Event()
runs: list[str] = []
outcomes: dict[str, str] = {}


class Ledger(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        runs.append(self.path[1:])
        self.send_response_only(204)
        self.end_headers()


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    text: str


def post(path: str, body: str, headers: dict[str, str]) -> Response:
    connection = http.client.HTTPConnection(urlsplit(HUB).netloc, timeout=60)
    try:
        connection.request("POST", path, body, headers)
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())
    finally:
        connection.close()


def must_post(path: str, body: str, headers: dict[str, str]) -> Response:
    response = post(path, body, headers)
    if response.status >= 400:
        sys.exit(f"{path}: {response.status} {response.text:.500}")

    return response


def sign_in(member: str) -> str:
    login = must_post("/login", urlencode({"user": member, "password": PASSWORD}), FORM)
    cookies = "; ".join(cookie.split(";")[0] for cookie in login.headers.get_all("Set-Cookie", []))

    registration = {"client_name": "Chat", "token_endpoint_auth_method": "none", "redirect_uris": [CALLBACK]}
    registered = json.loads(must_post("/oauth/register", json.dumps(registration), JSON).text)
    client = {"client_id": registered["client_id"], "redirect_uri": CALLBACK, "resource": HUB + ENDPOINT}

    verifier = secrets.token_urlsafe(32)
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
    query = urlencode(client | {"response_type": "code", "code_challenge_method": "S256", "code_challenge": challenge})
    consent = must_post(f"/authorize?{query}", "decision=allow", FORM | {"Cookie": cookies})
    code = parse_qs(urlsplit(consent.headers["Location"]).query)["code"][0]

    grant = urlencode(client | {"grant_type": "authorization_code", "code": code, "code_verifier": verifier})
    return str(json.loads(must_post("/oauth/token", grant, FORM).text)["access_token"])


def request(method: str, params: object) -> str:
    return json.dumps({"jsonrpc": "2.0", "id": str(uuid.uuid4()), "method": method, "params": params})


def open_session(member: str) -> dict[str, str]:
    headers = JSON | {"Authorization": f"Bearer {sign_in(member)}"}
    hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "chat", "version": "1"}}
    headers["Mcp-Session-Id"] = must_post(ENDPOINT, request("initialize", hello), headers).headers["Mcp-Session-Id"]
    must_post(ENDPOINT, json.dumps({"jsonrpc": "2.0", "method": "notifications/initialized"}), headers)
    return headers


def call(member: str, session: dict[str, str], call_id: str) -> str:
    try:
        response = post(ENDPOINT, request("tools/call", {"name": "record", "arguments": {"id": call_id}}), session)
    except (OSError, http.client.HTTPException) as error:
        return type(error).__name__

    if f"Recorded {call_id}" not in response.text:
        print(f"{time.strftime('%X')} {member}: {response.status} {response.text!r:.400}", file=sys.stderr)
        return f"HTTP {response.status}"

    with open("answers.txt", "a") as answers:
        print(member, file=answers)

    return "answered"


def keep_calling(member: str, session: dict[str, str]) -> float:
    """Returns the longest time between two answers."""
    longest = 0.0
    last = None
    while not stop.wait(PAUSE):
        call_id = str(uuid.uuid4())
        outcomes[call_id] = call(member, session, call_id)
        if outcomes[call_id] == "answered":
            now = time.monotonic()
            longest = max(longest, now - (last or now))
            last = now

    return longest


def report(longest_gap: float) -> bool:
    answered = {call_id for call_id, outcome in outcomes.items() if outcome == "answered"}
    mistakes = {
        "refused": sum(outcome.startswith("HTTP 4") for outcome in outcomes.values()),
        "ranTwice": len(runs) - len(set(runs)),
        "answeredWithoutRun": len(answered - set(runs)),
    }
    numbers = {
        "calls": len(outcomes),
        "outcomes": Counter(outcomes.values()),
        "ranWithoutAnswer": len(set(runs) - answered),
        "longestGapSeconds": round(longest_gap, 1),
    }
    print(json.dumps({**numbers, **mistakes}))
    return not any(mistakes.values())


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    host, port = LEDGER.split(":")
    http.server.ThreadingHTTPServer.request_queue_size = 64
    ledger = http.server.ThreadingHTTPServer((host, int(port)), Ledger)
    threading.Thread(target=ledger.serve_forever, daemon=True).start()

    sessions = {member: open_session(member) for member in MEMBERS}
    with ThreadPoolExecutor(len(MEMBERS) * CALLERS) as pool:
        callers = [pool.submit(keep_calling, member, sessions[member]) for member in MEMBERS * CALLERS]
        stop.wait(600)
        stop.set()

    passed = report(max(caller.result() for caller in callers))
    sys.exit(0 if passed else 1)


main()
