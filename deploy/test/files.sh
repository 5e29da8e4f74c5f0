#!/usr/bin/env bash
# Checks the deployment files with the linters of their formats. Nothing is started.
set -euo pipefail
# shellcheck source=deploy/test/tools.sh
. "$(dirname "$0")/tools.sh"
cd "$root"

need_actionlint
need_compose
need_helm
need_tofu
debian_tools systemd-analyze:systemd age:age jq:jq

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

actionlint .github/workflows/*.yml deploy/test/action.yml
passed actionlint

tofu fmt -check -diff -recursive deploy
tflint --chdir deploy/terraform --recursive
passed "tofu fmt and tflint"

export POSTGRES_PASSWORD=a VALKEY_PASSWORD=b S3_PASSWORD=c WEAVIATE_PASSWORD=d HOSTING_KEY=e RUNNER_KEY=f
docker-compose --file deploy/compose/compose.yaml config --quiet
docker-compose --file deploy/compose/full.yaml --file deploy/compose/engines.yaml config --quiet

cp -r deploy/compose "$work"
rm -f "$work/compose/runner.env"
echo MCPHUB_SMTP_URL=secret >"$work/compose/hub.env"
output=$(docker-compose --file "$work/compose/full.yaml" --file "$work/compose/hosting.yaml" config --format json | jq -c .services.runner.environment)
[[ $output == *MCPM_RUNNER_KEY* && $output != *MCPHUB_* ]] || fail "the runner has $output"
passed Compose

# The program need not be installed, and any output is a mistake, such as an unknown option.
sed 's|/usr/local/bin/mcphub|/bin/true|' deploy/systemd/mcphub.service >"$work/mcphub.service"
output=$(systemd-analyze verify "$work/mcphub.service" 2>&1) || fail "$output"
[[ $output != *mcphub* ]] || fail "$output"
passed systemd

# This stand-in for the AWS CLI logs what the hub would: a secret that is encrypted for the last argument of the task.
cat >"$work/aws" <<'END'
#!/usr/bin/env bash
case $2 in
run-task) echo "age:$(echo mcph_secret | age --recipient "$(grep -o 'age1[a-z0-9]*' <<<"$*")" | base64 --wrap 0)" >"$0.log" && echo task ;;
get-log-events) cat "$0.log" ;;
describe-tasks) echo 0 ;;
wait) ;;
*) echo '{}' ;;
esac
END
chmod +x "$work/aws"

for command in setup 'key dana' 'scim token okta'; do
	# shellcheck disable=SC2086 # A command has several words.
	output=$(PATH=$work:$PATH AWS_REGION=any DEPLOY_NAME=hub deploy/pipeline/aws.sh admin $command)
	[ "$output" = mcph_secret ] || fail "aws.sh admin $command printed: $output"
done
passed "aws.sh decrypts secrets"

chart=(deploy/helm/mcphub --values deploy/helm/example.yaml)
helm lint --strict --quiet "${chart[@]}"
helm lint --strict --quiet "${chart[@]}" --set worker.sandbox=privileged,podMonitor.enabled=true,networkPolicy.restrictEgress=true \
	--set migration.enabled=false,serviceAccount.create=false,worker.nodeSelector.pool=scans,web.nodeSelector.pool=web

# expect_chart VALUES TEXT checks the manifests, or the error, for further values.
expect_chart() {
	local output
	output=$(helm template hub "${chart[@]}" --set "$1" 2>&1) || true
	[[ $output == *"$2"* ]] || fail "with $1, the chart lacks '$2': $output"
}

expect_chart baseUrl=https://acme.example:8443/hub 'path: "/v2"'
expect_chart baseUrl=https://acme.example:8443/hub 'host: "acme.example"'
expect_chart web.replica=3 "'replica' not allowed"
expect_chart worker.sandbox=off "must be one of"
expect_chart blobs=mem:// "does not match pattern"
expect_chart settings.role=all "settings.role is set by the chart"
expect_chart hosting.enabled=true /hosting/existingSecret

hosting=hosting.enabled=true,hosting.existingSecret=keys
helm lint --strict --quiet "${chart[@]}" --set "$hosting,networkPolicy.restrictEgress=true,runner.nodeSelector.pool=runners"
expect_chart "$hosting" 'values: ["web","worker"]'
expect_chart "$hosting,networkPolicy.restrictEgress=true" 'values: ["runner"]'
expect_chart "$hosting,networkPolicy.webFrom[0].ipBlock.cidr=192.0.2.0/24" 'values: ["runner"]'

output=$(helm template hub "${chart[@]}")
[[ $output != *runner* ]] || fail "hosting is on by default"

output=$(helm template hub "${chart[@]}" --show-only templates/runners.yaml --set "$hosting,database.existingSecret=private,existingSecrets={private}" \
	--set 'serviceAccount.name=private,sidecars[0].name=private,extraEnv[0].name=private,extraVolumes[0].name=private')
[[ $output != *private* && $output != *HOSTING_KEY* ]] || fail "runners get secrets of the hub: $output"
passed Helm
