#!/usr/bin/env bash
# Tests the Compose files from nothing to a published server, and the sandbox with the options of each kind of deployment.
set -euo pipefail
# shellcheck source=deploy/test/tools.sh
. "$(dirname "$0")/tools.sh"
. "$root/deploy/test/machine.sh"
. "$root/deploy/test/images.sh"
. "$root/deploy/test/user.sh"
. "$root/deploy/test/hosting.sh"

need_programs
need_compose
need_docker
need_systems
need_s3
isolate
mount_cgroups
start_docker
build_hub_image mcphub

ledger=192.0.2.1:7000
ip address add "${ledger%:*}" dev lo

cp -r "$root/deploy" deploy
cd deploy/compose
rm -f .env
printf '%s\n' MCPHUB_OFFLINE=true MCPHUB_STARTER=false AWS_EC2_METADATA_DISABLED=true "MCPHUB_HOSTING_NETWORKS=$ledger" >hub.env

compose() { docker-compose --progress quiet "$@"; }
trap '[ $? = 0 ] || compose logs --tail 15' EXIT

export MCPM_REGISTRY=http://localhost:8080
compose up --detach --wait
add_publisher compose exec --no-tty hub mcphub
publish_and_use greeter
publish_and_use python
compose down
compose up --detach --wait
install_and_call greeter
passed "one container: publish, scan Node.js and Python in the sandbox, and keep the data"

echo "MCPHUB_HOSTING_KEY=$(openssl rand -hex 32)" >>hub.env
compose up --detach --wait
deploy_endpoint compose exec --no-tty hub mcphub
while_members_call "one container with its own runner" true
compose down --volumes
sed -i /HOSTING_KEY/d hub.env

# scan_with OPTION... prints how the check behavior ends in a container.
scan_with() {
	docker run --rm --network none --read-only --volume "$work/servers/greeter:/server:ro" "$@" mcphub scan /server --checks behavior --json |
		jq -r 'first(.. | objects | select(.check == "behavior" and .status)).status'
}

[ "$(scan_with --privileged --security-opt no-new-privileges)" = completed ] || fail "the sandbox does not work with the options of ECS"
[ "$(scan_with)" = completed ] || fail "the sandbox does not work with Docker's defaults"
passed "the sandbox with the options of ECS, and without any"

export MCPM_REGISTRY=http://localhost COMPOSE_FILE=full.yaml
./passwords.sh
# shellcheck disable=SC2046 # There is one word for each image.
build_stand_ins $(compose config --images | grep -v '^mcphub')
compose up --detach --wait
mcphub smoke "$MCPM_REGISTRY" --wait 1m --strict
add_publisher compose exec --no-tty web mcphub
publish_and_use greeter

scrapes_all_hubs() { curl -fsS 'http://127.0.0.1:9090/api/v1/query?query=sum(up)' | jq -e '.data.result[0].value[1] == "3"'; }
await 90 scrapes_all_hubs
curl -fsS http://127.0.0.1:9090/api/v1/rules | jq -e '.data.groups != []' >/dev/null

compose down
compose up --detach --wait
await 30 curl -fsS "$MCPM_REGISTRY/readyz"
install_and_call greeter
compose down
passed "the full set: smoke test, publish, scan in the sandbox, metrics, and keep the data"

COMPOSE_FILE=full.yaml:hosting.yaml
compose up --detach --wait
await 30 curl -fsS "$MCPM_REGISTRY/readyz"
expect_only_runner_key compose exec --no-tty runner
deploy_endpoint compose exec --no-tty web mcphub
while_members_call "a hosted endpoint, while its runner restarts" compose restart runner
compose down --volumes
