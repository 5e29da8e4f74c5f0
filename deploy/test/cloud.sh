#!/usr/bin/env bash
# Tests the modules without a cloud: checkov, mock providers for GCP, and an apply to moto for AWS.
set -euo pipefail
# shellcheck source=deploy/test/tools.sh
. "$(dirname "$0")/tools.sh"
. "$root/deploy/test/machine.sh"
. "$root/deploy/test/moto.sh"

need_tofu
need_providers
need_helm
need_moto
need_aws
python_tool checkov checkov==3.4.5
isolate

# The provider waits 10 minutes for OpenSearch, so the other checks run in the meantime.
start_moto
apply_aws 'high_availability = true' &
applying=$!

mkdir files
cp -r "$root/deploy" "$root/.github" files/
cd files

for example in deploy/terraform/*/example; do
	tofu -chdir="$example" init >/dev/null
	tofu -chdir="$example" validate -no-color
done

tofu -chdir=deploy/terraform/gcp init >/dev/null
tofu -chdir=deploy/terraform/gcp test -no-color
passed "both modules are valid, and GCP passes its tests"

helm template hub deploy/helm/mcphub --namespace mcphub --values deploy/helm/example.yaml >deploy/chart.yaml
checkov --directory . --skip-path deploy/test --skip-path deploy/helm --framework terraform kubernetes dockerfile github_actions \
	--skip-download --quiet --compact | tee ../logs/checkov
cd ..
! grep -q "Parsing errors" logs/checkov || fail "checkov could not read a file"
passed checkov

wait "$applying"
passed "AWS: $(grep 'Apply complete' logs/apply)"
tofu -chdir=module/example plan -detailed-exitcode -no-color >logs/plan || fail "the second plan has changes: $(grep -v 'Refreshing\|Read' logs/plan)"
passed "AWS: the second plan has no changes"
