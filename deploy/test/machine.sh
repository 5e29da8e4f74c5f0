# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# Runs a test on a machine of its own: in new namespaces for the network, mounts, and processes. Nothing in it can
# reach another host, and all its processes end with the test. It needs root.

# isolate runs the calling script again in the namespaces, with a new directory in work. With KEEP=1, that stays.
isolate() {
	if [ $$ != 1 ] || [ -z "${work:-}" ]; then
		[ "$(id -u)" = 0 ] || fail "this test needs root"
		debian_tools ip:iproute2 jq:jq
		work=$(mktemp -d)
		chmod 755 "$work"
		trap '[ -n "${KEEP:-}" ] || rm -rf --one-file-system "$work"' EXIT
		work=$work unshare --net --mount --uts --cgroup --pid --fork --kill-child --mount-proc "$0" || show_logs
		exit
	fi

	ip link set lo up
	mount -t tmpfs none /run
	cd "$work" || exit
	mkdir -p home logs
	export HOME=$work/home XDG_CACHE_HOME=${cache%/*} MCPM_UPDATE_NOTICE=0 MCPM_OFFICIAL_REGISTRY=none MCPM_OSV=none MCPM_SECRETS=file
}

show_logs() {
	tail -n 10 "$work"/logs/* | cut -c 1-300 >&2
	exit 1
}

# start NAME COMMAND... runs a server until the test ends.
start() {
	local name=$1
	shift
	"$@" >"$work/logs/$name" 2>&1 &
}

# mount_cgroups mounts the control groups again, in the version of the machine, so that the test's group is their root.
mount_cgroups() {
	local name

	if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
		umount /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup
		return
	fi

	mount -t tmpfs none /sys/fs/cgroup
	mkdir /sys/fs/cgroup/{systemd,unified}
	mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
	mount -t cgroup2 none /sys/fs/cgroup/unified

	for name in cpu cpuacct cpuset memory devices freezer blkio pids; do
		mkdir "/sys/fs/cgroup/$name"
		mount -t cgroup -o "$name" cgroup "/sys/fs/cgroup/$name"
	done
}

need_docker() { debian_tools dockerd:docker.io iptables:iptables; }

# start_docker uses the client that came with the engine, because Debian's has BuildKit without a plugin.
start_docker() {
	mkdir client
	ln -s /usr/bin/docker client/docker
	export PATH=$work/client:$PATH DOCKER_HOST=unix:///run/docker.sock DOCKER_BUILDKIT=1
	echo '{}' >daemon.json
	start dockerd dockerd --host "$DOCKER_HOST" --config-file daemon.json --data-root "$work/docker" --exec-root /run/docker --pidfile /run/docker.pid
	await 120 docker info
}
