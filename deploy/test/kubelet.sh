#!/bin/sh
# Starts the kubelet in a mount namespace of its own, with files in place of the settings that it would change for the
# whole machine. The runtime must not see these mounts: with a covered /proc, pods cannot have a user namespace.
set -eu
mount --make-private /proc

for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
	kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
	file=$(mktemp -p /run)
	echo "${setting#*=}" >"$file"
	mount --bind "$file" "/proc/sys/${setting%=*}"
done

exec kubelet "$@"
