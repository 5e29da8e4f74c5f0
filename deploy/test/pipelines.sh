#!/usr/bin/env bash
# Runs the Action and the workflows with act, and the GitLab template with gitlab-ci-local, against a real hub and moto.
# Other people's actions, make, docker, cosign, and gh are stand-ins.
set -euo pipefail
# shellcheck source=deploy/test/tools.sh
. "$(dirname "$0")/tools.sh"
. "$root/deploy/test/machine.sh"
. "$root/deploy/test/moto.sh"
. "$root/deploy/test/user.sh"

need_programs
need_tofu
need_providers
need_helm
need_moto
need_aws
need_gitlab
conda_tools act=0.2.87
isolate

start_hub() {
	start hub mcphub serve --data hub --offline --starter=false
	await 120 curl -fsS "$hub/readyz"
	add_publisher env MCPHUB_DATA=hub mcphub
	key=$MCPM_TOKEN
	unset MCPM_TOKEN

	mkdir release
	tar -C "$BIN" -c mcpm | gzip --fast >"release/mcpm_0.0.1_linux_$(dpkg --print-architecture).tar.gz"
	(cd release && sha256sum mcpm_* >SHA256SUMS)
	mcphub admin client import release --data hub >/dev/null
}

make_repository() {
	git init --quiet --initial-branch main repository
	git -C repository remote add origin https://git.example/acme/hub.git
	cp -r "$root"/{.github,deploy,scripts,action.yml,Makefile,go.mod} repository/
	cp "$root/deploy/test/gitlab-ci.yml" repository/.gitlab-ci.yml
	cp "$root/deploy/test/stand-in.sh" repository/scripts/this-system.sh
	git -C repository add --all
	git -C repository -c user.name=tests -c user.email=tests@acme.example commit --quiet --message tests
	git -C repository tag "$(mcphub version | cut -d' ' -f2)"
}

# make_stand_ins writes an action that only records its call, for each action that the workflows use.
make_stand_ins() {
	local action name program
	export CALLS=$work/calls THIS_SYSTEM=$root/scripts/this-system.sh
	replaced=()

	while read -r action; do
		name=${action%@*}
		mkdir -p "actions/$name"
		echo "{name: stand-in, runs: {using: composite, steps: [{shell: bash, run: 'echo $name >>$CALLS'}]}}" >"actions/$name/action.yml"
		name=$(cut -d/ -f1,2 <<<"$name")
		replaced+=(--local-repository "$name@${action#*@}=$work/actions/$name")
	done < <(grep -rhoP 'uses: \K[\w-]+/\S+' repository/{.github,action.yml} | sort -u)

	mkdir stand-ins
	for program in make docker cosign gh; do ln -s "$root/deploy/test/stand-in.sh" "stand-ins/$program"; done
}

# run_workflow FILE EVENT OPTION... runs the jobs for Linux on this machine, with one of the suites.
run_workflow() {
	: >"$CALLS"
	(cd repository && PATH=$work/stand-ins:$PATH act "$2" --workflows "$1" --platform ubuntu-24.04=-self-hosted \
		--matrix runner:ubuntu-24.04 --matrix suite:containers \
		--action-offline-mode --no-cache-server --artifact-server-addr 127.0.0.1 --cache-server-addr 127.0.0.1 --container-daemon-socket - \
		--secret GITHUB_TOKEN=none "${replaced[@]}" "${@:3}") >logs/act 2>&1
}

expect_calls() {
	local call
	for call; do grep -qF -- "$call" "$CALLS" || fail "no step called '$call': $(cat "$CALLS")"; done
}

expect_image() {
	local revision image

	for revision in $("$root/deploy/pipeline/aws.sh" current); do
		image=$(aws ecs describe-task-definition --task-definition "$revision" --query 'taskDefinition.containerDefinitions[0].image' --output text)
		[ "${image##*:}" = "$1" ] || fail "$revision has the image $image, not $1"
	done
}

test_action() {
	run_workflow deploy/test/action.yml push --var "HUB=$hub" --secret "KEY=$key"
	[ "$(grep -c upload-sarif "$CALLS")" = 2 ] || fail "both scans must upload their findings: $(cat "$CALLS")"
	passed "the Action: scan with SARIF, publish, ci, audit, and two failures"
}

test_gitlab() {
	mkdir -p repository/{servers,project}
	cp -r "$root/deploy/test/server" repository/servers/gitlab
	sed -i 's|@acme/greeter|@acme/gitlab|' repository/servers/gitlab/mcp.json
	MCPM_HOME=$work/other mcpm -C repository/project --registry "$hub" install --quiet --yes --no-hosts @acme/greeter
	git -C repository add --all
	(cd repository && "${gitlab[@]}" --force-shell-executor --shell-isolation --variable "MCPM_TOKEN=$key") >logs/gitlab 2>&1
	jq -e '.version == "2.1.0"' repository/mcpm.sarif >/dev/null
	curl -fsS -o /dev/null "$hub/api/v1/servers/%40acme%2Fgitlab"
	git -C repository reset --quiet --hard
	git -C repository clean --quiet -fdx
	passed "the GitLab template: scan with SARIF, ci, audit, and publish"
}

test_release() {
	echo '{"ref": "refs/tags/v1.2.0"}' >tag.json
	run_workflow .github/workflows/release.yml push --eventpath "$work/tag.json" --job release
	expect_calls 'make dist VERSION=1.2.0' 'cosign sign --yes' 'cosign sign-blob' 'gh release create v1.2.0' dist/mcphub-1.2.0.tgz
	run_workflow .github/workflows/suites.yml workflow_dispatch --job list
	grep -q 'suites=.*"kubernetes"' logs/act || fail "a run by hand must include the long suites"
	passed "the release, and the list of suites"
}

test_deployment() {
	local version variables=(--var DEPLOY=true --var DEPLOY_WATCH_MINUTES=0 --var "DEPLOY_URL=$hub") pair
	version=$(git -C repository describe --tags)

	for pair in $(tofu -chdir=module/example output -json pipeline | jq -r 'del(.DEPLOY_URL) | to_entries[] | "\(.key)=\(.value)"'); do
		variables+=(--var "$pair")
		export "${pair?}"
	done

	run_workflow .github/workflows/deploy.yml push "${variables[@]}"
	expect_calls 'make lint' 'make test-full' 'make race' 'make test-containers' 'make vulnerabilities' 'make image' 'docker push' "--expect-version $version"
	expect_calls 'this-system.sh servers'
	! grep -q 'suites=.*"kubernetes"' logs/act || fail "a push must leave out the long suites"
	expect_image "$version"
	passed "all eight stages"

	# The hub keeps its version, so the smoke test of another one fails.
	PATH=$work/stand-ins:$PATH "$root/deploy/pipeline/aws.sh" push broken
	! run_workflow .github/workflows/roll-out.yml workflow_dispatch --input environment=staging --input tag=broken "${variables[@]}" ||
		fail "the smoke test must fail"
	expect_calls '--expect-version broken'
	expect_image "$version"
	passed "a failed smoke test rolls back"

	aws cloudwatch set-alarm-state --alarm-name mcphub/server-errors --state-value ALARM --state-reason tests
	! "$root/deploy/pipeline/aws.sh" watch 0 2>logs/watch || fail "an alarm must fail the deployment"
	grep -q mcphub/server-errors logs/watch
	run_workflow .github/workflows/roll-out.yml workflow_dispatch --input environment=production --input "tag=$version" "${variables[@]}"
	passed "an alarm fails a deployment, but not a rollback by hand"
}

# The provider mostly waits, so the other tests run in the meantime. For OpenSearch, it would wait 10 minutes.
start_moto
apply_aws 'opensearch = { enabled = false }' 'high_availability = false' &
applying=$!

hub=http://127.0.0.1:8080
start_hub
make_repository
make_stand_ins
test_action
test_gitlab
test_release
wait "$applying"
test_deployment
