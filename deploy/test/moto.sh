# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# Applies the example for AWS to moto, which keeps records of resources and runs none of them. It runs after isolate.

moto=5.2.7
export TF_VAR_zone=acme.example

need_moto() { python_tool moto_server "moto[server]==$moto"; }

start_moto() {
	export AWS_ENDPOINT_URL=http://127.0.0.1:5000 AWS_ACCESS_KEY_ID=tests AWS_SECRET_ACCESS_KEY=tests AWS_REGION=eu-central-1 AWS_DEFAULT_REGION=eu-central-1

	# Requests about the tags of buckets go to a host name that starts with the account.
	export AWS_ENDPOINT_URL_S3_CONTROL=http://localhost:5000
	echo '127.0.0.1 localhost 123456789012.localhost' >hosts
	mount --bind hosts /etc/hosts

	start moto env MOTO_ACM_VALIDATION_WAIT=0 MOTO_ECS_SERVICE_RUNNING=2 "$programs/moto_server-$moto/bin/python" "$root/deploy/test/moto/extended.py" --host 127.0.0.1 --port 5000
	await 120 curl -fsS "$AWS_ENDPOINT_URL/moto-api/"
}

# apply_aws ARGUMENT... takes further arguments of the module.
apply_aws() {
	aws route53 create-hosted-zone --name acme.example --caller-reference tests >/dev/null
	cp -r "$root/deploy/terraform/aws" module
	cp "$root/deploy/test/moto/example_override.tf" module/example/
	cp "$root/deploy/test/moto/module_override.tf" module/
	printf '%s\n' 'module "hub" {' "$@" '}' >module/example/more_override.tf
	tofu -chdir=module/example init >/dev/null
	tofu -chdir=module/example apply -auto-approve -no-color -parallelism 30 >logs/apply
}
