#!/bin/sh
# Adds the passwords that full.yaml, engines.yaml, and hosting.yaml need to .env. It keeps those that the file has.
set -eu
cd "$(dirname "$0")"
umask 077
touch .env

for name in POSTGRES_PASSWORD VALKEY_PASSWORD S3_PASSWORD WEAVIATE_PASSWORD HOSTING_KEY RUNNER_KEY; do
	grep -q "^$name=" .env || printf '\n%s=%s\n' "$name" "$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')" >>.env
done
