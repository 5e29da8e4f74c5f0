#!/usr/bin/env bash
# Deploys to a hub of deploy/terraform/aws. The module's output "pipeline" has the variables that this script needs.
#
#   aws.sh push TAG                pushes the local image mcphub:TAG, unless the repository has the tag
#   aws.sh current                 prints the revisions that run, for rollback
#   aws.sh migrate TAG             updates the schema
#   aws.sh deploy TAG              replaces the tasks, with the module's latest settings, and waits for them
#   aws.sh invalidate              empties the CDN
#   aws.sh smoke TAG               checks that the hub works and has this version; MCPM_TOKEN is passed on
#   aws.sh watch MINUTES           fails as soon as an alarm goes off
#   aws.sh rollback REVISIONS      returns to what current printed, and empties the CDN
#   aws.sh admin ARGUMENT...       runs mcphub admin; a command that prints a secret needs age
set -euo pipefail
shopt -s inherit_errexit
export AWS_PAGER='' AWS_DEFAULT_OUTPUT=text AWS_DEFAULT_REGION=${AWS_REGION:?set it to the region of the hub}

name=${DEPLOY_NAME:?set it to the variable name of the module}
roles=(worker web)

fail() {
	echo "error: $*" >&2
	exit 1
}

repository() { aws ecr describe-repositories --repository-names "$name" --query 'repositories[0].repositoryUri'; }
has_tag() { aws ecr describe-images --repository-name "$name" --image-ids "imageTag=$1" >/dev/null 2>&1; }
service() { aws ecs describe-services --cluster "$name" --services "$1" --query "services[0].$2" "${@:3}"; }
revision_of() { service "$1" taskDefinition | sed 's|.*/||'; }

image() {
	has_tag "$1" || fail "the repository $name has no image $1, or refuses access; run $0 push $1"
	echo "$(repository):$1"
}

login() { aws ecr get-login-password | docker login --username AWS --password-stdin "$(repository | cut -d/ -f1)" >/dev/null; }

# register ROLE IMAGE copies the latest task definition with another image, and prints the new revision.
register() {
	local definition
	definition=$(aws ecs describe-task-definition --task-definition "$name-$1" --query taskDefinition --output json | jq --arg image "$2" '
		.containerDefinitions[0].image = $image |
		del(.taskDefinitionArn, .revision, .status, .requiresAttributes, .compatibilities, .registeredAt, .registeredBy, .deregisteredAt)')
	aws ecs register-task-definition --cli-input-json "$definition" --query taskDefinition.taskDefinitionArn | sed 's|.*/||'
}

# wait_for CONDITION OPTION... waits for 30 minutes, because the waiters of the AWS CLI give up after 10.
wait_for() { aws ecs wait "$@" || aws ecs wait "$@" || aws ecs wait "$@"; }

# run_admin IMAGE ARGUMENT... runs a task in the network of the web tasks, and prints its log.
run_admin() {
	local revision network overrides task code
	revision=$(register admin "$1")
	network=$(service web networkConfiguration --output json)
	overrides=$(jq -n '{containerOverrides: [{name: "mcphub", command: (["admin"] + $ARGS.positional)}]}' --args -- "${@:2}")
	task=$(aws ecs run-task --cluster "$name" --task-definition "$revision" --launch-type FARGATE --network-configuration "$network" \
		--overrides "$overrides" --query 'tasks[0].taskArn')
	[ "$task" != None ] || fail "ECS did not start $revision"

	wait_for tasks-stopped --cluster "$name" --tasks "$task"
	aws logs get-log-events --log-group-name "/$name/hub" --log-stream-name "admin/mcphub/${task##*/}" --query 'events[].[message]' || true

	code=$(aws ecs describe-tasks --cluster "$name" --tasks "$task" --query 'tasks[0].[containers[0].exitCode, stoppedReason]')
	[ "${code%%$'\t'*}" = 0 ] || fail "mcphub admin $2 failed; exit code and reason: $code"
}

# run_secret is run_admin for a command that prints a secret. The log gets it encrypted, for a key that is only in this process.
run_secret() {
	local key recipient line
	command -v age-keygen >/dev/null || fail "install age, which keeps the secret out of CloudWatch"
	key=$(age-keygen 2>/dev/null)
	recipient=$(age-keygen -y <<<"$key")

	run_admin "$@" --secret-output "$recipient" | while IFS= read -r line; do
		case $line in
		age:*) base64 --decode <<<"${line#age:}" | age --decrypt --identity <(echo "$key") ;;
		*) echo "$line" ;;
		esac
	done
}

# roll_out REVISION... takes a revision for each role.
roll_out() {
	local revisions=("$@") i
	[ $# = ${#roles[@]} ] || fail "expected the revisions that '$0 current' prints, not '$*'"

	for i in "${!roles[@]}"; do
		aws ecs update-service --cluster "$name" --service "${roles[i]}" --task-definition "${revisions[i]}" >/dev/null
	done

	wait_for services-stable --cluster "$name" --services "${roles[@]}"

	# A service is also stable after ECS has given up and returned to the previous revision.
	for i in "${!roles[@]}"; do
		[ "$(revision_of "${roles[i]}")" = "${revisions[i]}" ] || fail "the tasks of ${revisions[i]} did not start; see the log group /$name/hub"
	done

	echo "Running: $*"
}

invalidate() {
	aws cloudfront create-invalidation --distribution-id "${DEPLOY_DISTRIBUTION:?set it to the ID of the distribution}" --paths '/*' >/dev/null
}

# watch gives an alarm that is already on until the end to clear.
watch() {
	local end=$((SECONDS + $1 * 60)) before now
	before=$(alarms)
	now=$before

	while [ "$SECONDS" -lt "$end" ] && [ -z "$(comm -13 <(echo "$before") <(echo "$now"))" ]; do
		sleep 20
		now=$(alarms)
	done

	[ -z "$now" ] || fail "these alarms are on: ${now//$'\n'/ }"
}

alarms() {
	aws cloudwatch describe-alarms --alarm-name-prefix "$name/" --query "MetricAlarms[?StateValue=='ALARM'].[AlarmName]" | sort
}

command=${1:-}
shift || true

case $command:$# in
push:1)
	has_tag "$1" && exit
	login
	target=$(repository):$1
	docker tag "mcphub:$1" "$target"
	docker push "$target"
	;;
current:0) for role in "${roles[@]}"; do revision_of "$role"; done | paste -sd ' ' ;;
migrate:1)
	target=$(image "$1")
	run_admin "$target" migrate
	;;
deploy:1)
	target=$(image "$1")
	read -ra revisions < <(for role in "${roles[@]}"; do register "$role" "$target"; done | paste -sd ' ')
	roll_out "${revisions[@]}"
	;;
invalidate:0) invalidate ;;
smoke:1)
	target=$(image "$1")
	login
	docker run --rm --env=MCPM_TOKEN "$target" smoke "${DEPLOY_URL:?set it to the address of the hub}" --wait 5m --expect-version "$1"
	;;
watch:1) watch "$1" ;;
rollback:[12])
	read -ra revisions <<<"$*"
	roll_out "${revisions[@]}"
	invalidate
	;;
admin:[1-9]*)
	target=$(aws ecs describe-task-definition --task-definition "$(revision_of web)" --query 'taskDefinition.containerDefinitions[0].image')
	case "$1 ${2:-}" in
	'setup '* | 'key '* | 'invite '* | 'scim token' | *' code') run_secret "$target" "$@" ;;
	*) run_admin "$target" "$@" ;;
	esac
	;;
*)
	sed -n '4,12s/^#  //p' "$0" >&2
	exit 2
	;;
esac
