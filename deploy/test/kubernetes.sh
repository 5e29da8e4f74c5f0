#!/usr/bin/env bash
# Tests the Helm chart on real pods: install, publish, upgrade, roll back, and kill pods, without a failed read.
# PARTS=registry or PARTS=hosting runs one part.
set -euo pipefail
# shellcheck source=deploy/test/tools.sh
. "$(dirname "$0")/tools.sh"
. "$root/deploy/test/machine.sh"
. "$root/deploy/test/images.sh"
. "$root/deploy/test/cluster.sh"
. "$root/deploy/test/user.sh"
. "$root/deploy/test/hosting.sh"

need_programs
need_helm
need_docker
need_systems
need_s3
need_cluster
isolate
mount_cgroups

make_images() {
	start_docker
	build_hub_image hub.test/mcphub:1
	docker tag hub.test/mcphub:1 hub.test/mcphub:2
	printf 'FROM hub.test/mcphub:1\nENTRYPOINT ["sleep", "infinity"]\nCMD []\n' | docker build --quiet --tag pause.test/pause:1 -
	docker save --output images.tar hub.test/mcphub:1 hub.test/mcphub:2 pause.test/pause:1
	kill "$(cat /run/docker.pid)"
	await 60 test ! -e /run/docker.pid
	iptables --policy FORWARD ACCEPT # Docker has changed it.
}

show_cluster() {
	kubectl get pods --output wide
	kubectl get events --field-selector type=Warning
	kubectl logs --selector app.kubernetes.io/name=mcphub --prefix --tail 15
}

chart() { helm upgrade --install hub "$root/deploy/helm/mcphub" --values "$root/deploy/test/values.yaml" --wait --timeout 5m "$@" >/dev/null; }
pods_of() { kubectl get pods --selector "app.kubernetes.io/component=$1" --output "jsonpath={.items[*]$2}"; }
in_hub() { kubectl exec --stdin deployment/hub-mcphub-web -- mcphub "$@"; }
has_pods() { [ "$(pods_of "$1" .metadata.name | wc -w)" = "$2" ]; }

# settled waits until the old pods are gone and the new ones are ready.
settled() {
	await 180 has_pods web 2
	await 180 has_pods worker 1
	kubectl wait --for condition=Ready pods --selector app.kubernetes.io/name=mcphub --timeout 3m >/dev/null
}

expect_image() { [ "$(pods_of web '.spec.containers[0].image')" = "$1 $1" ] || fail "the pods do not run $1"; }

# under_load NAME URL... -- COMMAND... runs a command while clients read.
under_load() {
	local name=$1 urls=() load
	shift
	while [ "$1" != -- ]; do urls+=("$1") && shift; done
	shift

	python3 "$root/deploy/test/load.py" "${urls[@]}" >load.txt &
	load=$!
	"$@"
	kill "$load"
	wait "$load" || fail "$name: $(cat load.txt)"
	passed "$name: $(cat load.txt)"
}

upgrade() {
	chart --set-string image.tag=2 --set worker.seccompProfile=mcphub.json
	settled
	expect_image hub.test/mcphub:2
	publish_and_use python
}

roll_back() {
	helm rollback hub 1 --wait --timeout 5m >/dev/null
	settled
	expect_image hub.test/mcphub:1
}

# delete_pods also publishes while no worker is ready.
delete_pods() {
	local pod
	kubectl delete pods --selector app.kubernetes.io/component=worker --wait=false >/dev/null
	publish greeter 1.1.0

	for pod in $(pods_of web .metadata.name); do
		kubectl delete pod "$pod" >/dev/null
		settled
	done
}

has_restarted() { [ "$(kubectl get pod "$1" --output 'jsonpath={.status.containerStatuses[0].restartCount}')" = 1 ]; }

# kill_together POD... sends SIGKILL, and waits until the pods are ready again.
kill_together() {
	local pod container

	for pod; do
		container=$(kubectl get pod "$pod" --output 'jsonpath={.status.containerStatuses[0].containerID}')
		ctr --namespace k8s.io tasks kill --signal SIGKILL "${container#containerd://}"
	done

	for pod; do await 120 has_restarted "$pod"; done
	settled
}

kill_pods() {
	local pod
	for pod in $(pods_of web .metadata.name) $(pods_of worker .metadata.name); do kill_together "$pod"; done
}

# A killed process drops its open requests, so only a proxy that tries the next pod can hide that.
start_retrying_proxy() {
	local address servers=''
	for address in $(pods_of web .status.podIP); do servers="$servers server $address:8080 max_fails=0;"; done
	echo "daemon off; pid /run/nginx.pid; events {} http { access_log off; upstream pods { $servers }
		server { listen 127.0.0.1:81; location / { proxy_pass http://pods; proxy_set_header Host localhost; } } }" >nginx.conf
	mkdir -p /var/lib/nginx
	start nginx nginx -e stderr -c "$work/nginx.conf"
	await 30 curl -fsS http://127.0.0.1:81/readyz
}

# expect_restricted ROLE... asks the API server whether the running pods meet the Pod Security Standard.
expect_restricted() {
	local role warnings
	warnings=$(kubectl label --dry-run=server namespace default pod-security.kubernetes.io/enforce=restricted 2>&1)
	for role; do
		[[ $warnings != *"hub-mcphub-$role"* ]] || fail "$warnings"
	done
}

test_registry() {
	local both
	add_publisher in_hub
	expect_restricted web
	publish_and_use greeter
	mcphub smoke "$MCPM_REGISTRY"
	passed "install, publish with the sandbox in a pod with its own user namespace, and use a server"

	both=("$MCPM_REGISTRY" "http://$(address_of hub-mcphub)")
	under_load "upgrade, and scan Python with the seccomp profile" "${both[@]}" -- upgrade
	under_load "roll back" "${both[@]}" -- roll_back
	under_load "delete each pod" "${both[@]}" -- delete_pods
	start_retrying_proxy
	under_load "SIGKILL each pod" http://127.0.0.1:81 -- kill_pods

	chart --set worker.sandbox=privileged
	settled
	publish_and_use privileged
	passed "the sandbox in a privileged pod"

	chart --set worker.sandbox=none
	settled
	expect_restricted web worker
	publish restricted 1.0.0
	expect_behavior restricted completed
	passed "restricted workers run servers without namespaces"
}

has_registered() { kubectl logs "$1" | grep 'Running the hosted endpoints'; }

start_runners() {
	local pod
	kubectl create secret generic hosting --from-literal "MCPHUB_HOSTING_KEY=$(openssl rand -hex 32)" \
		--from-literal "MCPHUB_RUNNER_KEY=$(openssl rand -hex 32)" >/dev/null
	add_volume first
	add_volume second
	start_dns hub-mcphub
	chart --set "hosting.enabled=true,hosting.existingSecret=hosting,settings.hosting-networks=$ledger"
	settled

	for pod in $(pods_of runner .metadata.name); do
		await 60 has_registered "$pod"
		expect_only_runner_key kubectl exec "$pod" --
		kubectl exec "$pod" -- test ! -e /var/run/secrets/kubernetes.io || fail "$pod has a token for the Kubernetes API"
	done
}

# kill_hubs_and_runners kills each runner, because all members could be on one of them.
kill_hubs_and_runners() {
	local hubs i
	read -ra hubs <<<"$(pods_of web .metadata.name)"

	for i in 0 1; do
		kill_together "hub-mcphub-runner-$i" "${hubs[i]}"
		await_members
	done
}

runner_id() { kubectl exec hub-mcphub-runner-0 -- cat /data/mcpm/runner/id.json; }

replace_runners() {
	local id
	id=$(runner_id)
	kubectl rollout restart statefulset/hub-mcphub-runner >/dev/null
	kubectl rollout status statefulset/hub-mcphub-runner --timeout 5m >/dev/null
	[ "$(runner_id)" = "$id" ] || fail "the runner has lost its files"
}

test_hosting() {
	local ledger=$node:7000
	start_runners
	deploy_endpoint in_hub
	passed "deploy an endpoint on two runners"

	while_members_call "SIGKILL a hub and a runner, twice" kill_hubs_and_runners
	jq -e '.ranWithoutAnswer > 0' calls.json >/dev/null || fail "no call was running when a pod was killed"
	while_members_call "replace each runner" replace_runners
}

make_images
prepare_node
start_services
start_control_plane
start_runtime images.tar
start_kubelet
trap '[ $? = 0 ] || show_cluster' EXIT
passed "the cluster runs"

export MCPM_REGISTRY=http://localhost
kubectl create secret generic hub --from-literal "MCPHUB_DATABASE=postgres://hub@$node/postgres?sslmode=disable" \
	--from-literal "MCPHUB_CACHE=redis://$node:6379" --from-literal AWS_ACCESS_KEY_ID=tests --from-literal AWS_SECRET_ACCESS_KEY=tests-secret >/dev/null
await 60 kubectl get serviceaccount default

chart
await 60 curl -fsS "$MCPM_REGISTRY/readyz"

for part in ${PARTS:-registry hosting}; do "test_$part"; done

helm uninstall hub --wait >/dev/null
passed "uninstall"
