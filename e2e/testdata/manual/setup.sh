# shellcheck shell=bash
# The machine on which the examples of the manual run: a user with Cursor and the empty project ~/shop. The functions are for
# the setup comments of the pages.

export TERM=xterm LANG=C.UTF-8 TZ=UTC USER=dana PAGER=cat
export MCPM_SECRETS=file MCPM_UPDATE_NOTICE=0
export DOCKER_HOST=unix://$WORK/no-docker.sock CONTAINER_HOST=unix://$WORK/no-podman.sock
export GIT_CONFIG_NOSYSTEM=1 GIT_AUTHOR_NAME=Dana GIT_AUTHOR_EMAIL=dana@acme.example GIT_COMMITTER_NAME=Dana GIT_COMMITTER_EMAIL=dana@acme.example
export MCPHUB_ADDR=$ADDRESS MCPHUB_DATA=$HOME/data MCPHUB_OFFLINE=true MCPHUB_SCAN=quick MCPHUB_STARTER=false MCPHUB_LOG_LEVEL=error
export HUB=http://$ADDRESS MCPHUB_BASE_URL=http://$ADDRESS
unset MCPM_HOME

mkdir -p ~/.cursor ~/shop
cd ~/shop || exit

hubs=()

stop_hubs() {
	local pid

	for pid in "${hubs[@]}"; do
		kill "$pid"
		wait "$pid" || true
	done

	hubs=()
}
trap stop_hubs EXIT

# eventually COMMAND... repeats a command until it succeeds, for up to a minute.
eventually() {
	local end=$((SECONDS + 60))

	while ((SECONDS < end)); do
		if "$@" >/dev/null 2>&1; then return; fi
		sleep 0.1
	done

	"$@"
}

# await PATH PATTERN waits until an answer of the hub matches.
await() { eventually answers "$@"; }
answers() { curl -sS ${KEY:+--oauth2-bearer "$KEY"} "$HUB$1" | grep -E "$2"; }

# mcphub leaves "mcphub serve" running in the background, as if in another terminal, and shows what it printed at its start.
mcphub() {
	if [ "$1" != serve ]; then
		command mcphub "$@"
		return
	fi

	local log=$WORK/hub-${#hubs[@]}.log

	: >"$log"
	"$(type -P mcphub)" "$@" >"$log" 2>&1 </dev/null &
	local pid=$!

	eventually grep -qE '/docs/api$|^error:' "$log"

	if grep -q ^error: "$log"; then
		wait "$pid"
		local code=$?

		cat "$log"
		return "$code"
	fi

	hubs+=("$pid")
	cat "$log"
}

# no_packages disconnects npm and PyPI. mcpm looks there for unknown names, which the mirror would have to download.
no_packages() { export npm_config_registry=$HTTP_PROXY PIP_INDEX_URL=$HTTP_PROXY UV_DEFAULT_INDEX=$HTTP_PROXY; }

# hub [FLAG...] starts a hub, and makes it the only source of mcpm.
hub() {
	mcphub serve "$@"
	export MCPM_REGISTRY=$HUB
	no_packages
}

# account NAME [FLAG...] creates an account, and sets KEY and MCPM_TOKEN to its API key.
account() {
	local scope=publish
	if [ "${2-}" = --admin ]; then scope="admin"; fi

	mcphub admin user add "$@" --email "$1@acme.example" --no-password
	KEY=$(mcphub admin key "$1" --scope "$scope")
	export KEY MCPM_TOKEN=$KEY
}

# organization creates the administrator dana, and her organization acme.
organization() {
	account dana --admin
	curl -fsS -H "Authorization: Bearer $KEY" --json '{"name": "acme"}' "$HUB/api/v1/orgs"
}

# hosting starts a hub with hosted endpoints, on which dana owns acme and is signed in.
hosting() {
	hub --hosting-key 0123456789abcdef0123456789abcdef --log-level info
	echo 'correct horse battery' | mcphub admin user add dana --admin --email dana@acme.example
	KEY=$(curl -fsS --json '{"user": "dana", "password": "correct horse battery"}' "$HUB/api/v1/auth/login" | jq -r .accessToken)
	export KEY MCPM_TOKEN=$KEY
	curl -fsS --oauth2-bearer "$KEY" --json '{"name": "acme"}' "$HUB/api/v1/orgs"
}

# notes [VERSION [FILTER]] writes the server @acme/notes to ~/notes. FILTER changes its mcp.json with jq.
notes() {
	mkdir -p ~/notes
	cp "$TESTDATA"/manual/notes/* ~/notes
	jq --arg version "${1-1.0.0}" ".version = \$version | ${2-.}" "$TESTDATA/manual/notes/mcp.json" >~/notes/mcp.json
}

# publish [VERSION [FILTER]] publishes @acme/notes.
publish() {
	notes "$@"
	mcpm publish -C ~/notes --no-test
}

# installed starts a hub with the account acme, and installs @acme/notes 1.0.0 in the project.
installed() {
	hub "$@"
	account acme
	publish 1.0.0
	mcpm install --yes @acme/notes
}

# advisory ID PACKAGE FIXED prints an entry of OSV about the versions of an npm package before FIXED.
advisory() {
	jq -n --arg id "$1" --arg package "$2" --arg fixed "$3" '{
		id: $id, modified: (now | todate), summary: "Example of a vulnerability", database_specific: {severity: "HIGH"},
		affected: [{package: {ecosystem: "npm", name: $package}, ranges: [{type: "SEMVER", events: [{introduced: "0"}, {fixed: $fixed}]}]}]
	}'
}

# requests METHOD PARAMS prints what an AI application sends to start a session and make one request.
requests() {
	echo '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"Cursor","version":"1"}}}'
	echo '{"jsonrpc":"2.0","method":"notifications/initialized"}'
	printf '{"jsonrpc":"2.0","id":2,"method":"%s","params":%s}\n' "$1" "$2"
}

# session METHOD PARAMS COMMAND... sends such a request to a server, and keeps the session open until the answer arrives.
session() {
	local answers=$WORK/answers.jsonl

	: >"$answers"
	# shellcheck disable=SC2094 # The requests wait for what the server writes.
	"${@:3}" >"$answers" < <(requests "$1" "$2" && eventually grep '"id":2' "$answers")
}
