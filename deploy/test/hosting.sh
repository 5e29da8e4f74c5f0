# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# What the owner and the members of a hosted endpoint do. ledger is a HOST:PORT of the test that is in hosting-networks.

members=(ann bob cleo dana emil fay)
password='correct horse battery'

# expect_only_runner_key COMMAND... checks a runner's variables, with a command that runs a program there. The image sets two of them.
expect_only_runner_key() {
	local names
	names=$("$@" env | cut -d= -f1 | grep -E '^(MCPHUB|AWS)_|KEY' | sort | xargs)
	[ "$names" = "MCPHUB_ADDR MCPHUB_DATA MCPM_RUNNER_KEY" ] || fail "the runner has $names"
}

# add_members COMMAND... creates the organization crew with a command that runs mcphub, and sets MCPM_TOKEN to its owner's.
add_members() {
	local name
	for name in "${members[@]}"; do "$@" admin user add "$name" --email "$name@crew.example" <<<"$password" >/dev/null; done

	MCPM_TOKEN=$(curl -fsS "$MCPM_REGISTRY/api/v1/auth/login" --json "{\"user\": \"${members[0]}\", \"password\": \"$password\"}" | jq -r .accessToken)
	export MCPM_TOKEN
	curl -fsS "$MCPM_REGISTRY/api/v1/orgs" --oauth2-bearer "$MCPM_TOKEN" --json '{"name": "crew"}' >/dev/null

	for name in "${members[@]:1}"; do "$@" admin member crew "$name" --role reader </dev/null >/dev/null; done
}

# deploy_endpoint COMMAND... deploys a private server as @crew/office, with a command that runs mcphub.
deploy_endpoint() {
	local dir
	dir=$(mktemp -d -p "$work")
	add_members "$@"

	mkdir "$dir/server" "$dir/project"
	cp "$root/deploy/test/server/recorder.js" "$dir/server/server.js"
	jq --arg ledger "$ledger" '.name = "@crew/recorder" | .permissions.network.outbound = [$ledger] |
		.servers.default.args += [$ledger] | .servers.default.capabilities.tools = ["record"]' "$root/deploy/test/server/mcp.json" >"$dir/server/mcp.json"
	mcpm -C "$dir/server" publish --no-test --access private --quiet
	mcpm -C "$dir/project" install --yes --quiet --no-start --no-hosts @crew/recorder
	mcpm -C "$dir/project" deploy --quiet @crew/office >/dev/null
}

all_have_answers() { [ "$(sort answers.txt | uniq -c | awk '$1 >= 20' | wc -l)" = ${#members[@]} ] || ! tail "$work/logs/members"; }

# await_members waits until each member has 20 more answers.
await_members() {
	: >answers.txt
	await 120 all_have_answers
}

# while_members_call NAME COMMAND... runs a command while all members call, and leaves the numbers in calls.json.
while_members_call() {
	local name=$1 load
	shift

	python3 "$root/deploy/test/members.py" "$MCPM_REGISTRY" "$ledger" "$password" "${members[@]}" >calls.json 2>>"$work/logs/members" &
	load=$!
	await_members
	"$@"
	await_members
	kill "$load"
	wait "$load" || fail "$name: $(cat calls.json)"
	passed "$name: $(cat calls.json)"
}
