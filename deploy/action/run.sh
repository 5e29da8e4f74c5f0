#!/usr/bin/env bash
# Runs the command of action.yml. xargs splits the arguments at spaces and respects quotes, without evaluating them.
set -euo pipefail

case $INPUT_COMMAND in
ci | audit | scan | publish) ;;
*)
	echo "::error::The input command must be ci, audit, scan, or publish. Run other commands in a later step."
	exit 2
	;;
esac

[ -z "$INPUT_TOKEN" ] || export MCPM_TOKEN=$INPUT_TOKEN

command=(mcpm -C "$INPUT_DIRECTORY" "$INPUT_COMMAND")
arguments=$(xargs printf '%s\n' <<<"$INPUT_ARGS")
[ -z "$arguments" ] || while IFS= read -r argument; do command+=("$argument"); done <<<"$arguments"
[ "$INPUT_COMMAND" = scan ] || exec "${command[@]}"

mkdir -p "$(dirname "$INPUT_SARIF_FILE")"
status=0
"${command[@]}" --sarif >"$INPUT_SARIF_FILE" || status=$?

if [ -s "$INPUT_SARIF_FILE" ]; then
	echo "sarif-file=$INPUT_SARIF_FILE" >>"$GITHUB_OUTPUT"

	# The log would otherwise not say why the step failed. JSON keeps a finding from being read as a workflow command.
	! command -v jq >/dev/null || jq -c '.runs[].results[]? | {level, rule: .ruleId, text: .message.text}' "$INPUT_SARIF_FILE"
fi

exit "$status"
