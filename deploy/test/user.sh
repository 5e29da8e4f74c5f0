# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# What the users of a deployed hub do. MCPM_REGISTRY is its address.

# add_publisher COMMAND... creates the account acme with a command that runs mcphub, and sets MCPM_TOKEN.
add_publisher() {
	openssl rand -hex 16 | "$@" admin user add acme --email dev@acme.example >/dev/null
	MCPM_TOKEN=$("$@" admin key acme --scope read,publish 2>/dev/null </dev/null | grep -oE '^mcp[A-Za-z0-9_-]{20,}$')
	export MCPM_TOKEN
}

# publish NAME VERSION publishes the server @acme/NAME. It runs on Python if that is its name, and otherwise on Node.js.
publish() {
	local dir=$work/servers/$1 command=node file=server.js
	[ "$1" != python ] || command=python3 file=greeter.py
	install -D -m 644 "$root/deploy/test/server/$file" "$dir/$file"
	jq --arg name "@acme/$1" --arg version "$2" --arg command "$command" --arg file "\${bundle}/$file" \
		'.name = $name | .version = $version | .servers.default += {command: $command, args: [$file]}' "$root/deploy/test/server/mcp.json" >"$dir/mcp.json"
	mcpm -C "$dir" publish --no-test --quiet
}

# expect_behavior NAME STATUS checks how the scan's check ended that needs the sandbox.
expect_behavior() {
	local check
	check=$(curl -fsS "$MCPM_REGISTRY/api/v1/servers/%40acme%2F$1/security" | jq -c 'first(.. | objects | select(.check == "behavior" and .status))')
	[ "$(jq -r .status <<<"$check")" = "$2" ] || fail "the check behavior of $1 is not $2: $check"
}

# install_and_call NAME installs a server as a visitor, and calls its tool.
install_and_call() {
	local dir
	dir=$(mktemp -d -p "$work")
	MCPM_TOKEN='' MCPM_HOME=$dir/.home mcpm -C "$dir" install --yes --quiet --no-hosts "@acme/$1"
	MCPM_TOKEN='' MCPM_HOME=$dir/.home mcpm -C "$dir" call "@acme/$1" greet | grep -F Hello >/dev/null || fail "@acme/$1 does not answer"
}

# publish_and_use NAME publishes a server, which the hub must have run in its sandbox, and uses it.
publish_and_use() {
	publish "$1" 1.0.0
	expect_behavior "$1" completed
	install_and_call "$1"
}
