#!/usr/bin/env bash
# Starts and stops what the tests need besides Go. Each service has its own port, and its data in .cache/services.
#
#   scripts/services.sh start [NAME...]   installs what is missing, and starts it; by default postgres, s3, and tools
#   scripts/services.sh stop [NAME...]    stops what start started, by its process ID; by default everything
#   scripts/services.sh env               prints shell lines that tell the tests what is running
#
# The other names are opensearch, weaviate, influxdb, otelcol, operation, redis, engines, oras, actionlint, helm, nginx, varnish, and wine. A service that cannot be installed or started
# gets a note on stderr and is no error: the tests that need it skip, or fail with MCPHUB_TEST_ALL=1.
set -u

root=$(cd "$(dirname "$0")/.." && pwd)
dir=$root/.cache/services
pgdata=$dir/postgres
pgport=${MCPHUB_POSTGRES_PORT:-15432}
uvdir=$dir/uv
durable=${MCPHUB_POSTGRES_FSYNC:-off} # Tests kill processes, but never the machine.

# shellcheck source=scripts/programs.sh
. "$root/scripts/programs.sh"
# shellcheck source=scripts/search.sh
. "$root/scripts/search.sh"
# shellcheck source=scripts/metrics.sh
. "$root/scripts/metrics.sh"

# pgbin prints the directory of the newest PostgreSQL.
pgbin() {
	local found
	found=$(find /usr/lib/postgresql -maxdepth 2 -name bin 2>/dev/null | sort -V | tail -n 1)
	if [ -z "$found" ] && command -v initdb >/dev/null; then
		found=$(dirname "$(command -v initdb)")
	fi
	[ -n "$found" ] && echo "$found"
}

# aspg COMMAND...: as a user that PostgreSQL accepts; it refuses to run as root.
aspg() {
	if [ "$(id -u)" = 0 ]; then
		runuser -u "$pguser" -- "$@"
	else
		"$@"
	fi
}

pgpid() {
	local pid
	pid=$(head -n 1 "$pgdata/data/postmaster.pid" 2>/dev/null) || return 1
	[ -n "$pid" ] && kill -0 "$pid" 2>/dev/null && echo "$pid"
}

start_postgres() {
	if pgpid >/dev/null; then
		return
	fi
	local bin
	bin=$(pgbin) || true
	if [ -z "$bin" ]; then
		from_debian postgresql || return 1
		bin=$(pgbin) || { note "PostgreSQL was installed and is not found"; return 1; }
	fi
	pguser=$(id -un)
	if [ "$(id -u)" = 0 ]; then
		pguser=postgres
		id -u postgres >/dev/null 2>&1 || pguser=nobody
		reachable || return 1
	fi
	mkdir -p "$pgdata/socket"
	if [ ! -s "$pgdata/data/PG_VERSION" ]; then
		rm -rf "$pgdata/data"
		mkdir -p "$pgdata/data"
		chown -R "$pguser" "$pgdata" 2>/dev/null
		chmod 700 "$pgdata/data"
		# English order, where "a" and "B" are neighbours, so that the tests see whether we order by bytes.
		local init=("$bin/initdb" -D "$pgdata/data" -U mcphub --no-sync --auth=trust --encoding=UTF8 --locale=C.UTF-8)
		if ! (cd / && { aspg "${init[@]}" --locale-provider=icu --icu-locale=en-US || aspg "${init[@]}"; }) >"$dir/initdb.log" 2>&1; then
			note "PostgreSQL: initdb failed, see $dir/initdb.log"
			return 1
		fi
	fi
	chown -R "$pguser" "$pgdata" 2>/dev/null
	if ! (cd / && aspg "$bin/pg_ctl" -D "$pgdata/data" -l "$pgdata/log" -w -t 60 \
		-o "-p $pgport -c listen_addresses=127.0.0.1 -c unix_socket_directories='$pgdata/socket' -c max_connections=300 -c fsync=$durable -c full_page_writes=$durable" start) >"$dir/pg_ctl.log" 2>&1; then
		note "PostgreSQL did not start, see $pgdata/log"
		return 1
	fi
	note "PostgreSQL runs on 127.0.0.1:$pgport"
}

# reachable makes sure that the unprivileged user can get to the data directory.
reachable() {
	mkdir -p "$pgdata"
	chown "$pguser" "$pgdata"
	if runuser -u "$pguser" -- test -w "$pgdata"; then
		return
	fi
	note "PostgreSQL: the user $pguser cannot reach $pgdata; its parent directories must be searchable (chmod o+x)"
	return 1
}

stop_postgres() {
	local pid
	pid=$(pgpid) || return 0
	kill -INT "$pid" # fast shutdown
	for _ in $(seq 100); do
		kill -0 "$pid" 2>/dev/null || return 0
		sleep 0.1
	done
	note "PostgreSQL (process $pid) did not stop in 10 seconds"
	return 1
}

# start_tools installs what runs servers of other languages, and what Linux has for sandboxes and secrets.
start_tools() {
	if ! command -v uvx >/dev/null && [ ! -x "$uvdir/bin/uvx" ]; then
		if ! { python3 -m venv "$uvdir" && "$uvdir/bin/pip" install --quiet uv; } >"$dir/uv.log" 2>&1; then
			note "cannot install uv, see $dir/uv.log"
		fi
	fi
	command -v npx >/dev/null || from_debian nodejs npm
	if [ "$(id -u)" = 0 ] && [ "$(uname -s)" = Linux ]; then
		lacking skopeo:skopeo newuidmap:uidmap bwrap:bubblewrap ip:iproute2 gnome-keyring-daemon:gnome-keyring dbus-daemon:dbus curl:curl jq:jq openssl:openssl
	fi
}

# lacking PROGRAM:PACKAGE... installs the packages whose programs are missing.
lacking() {
	local pair packages=()
	for pair; do
		PATH=$PATH:/usr/sbin command -v "${pair%:*}" >/dev/null || packages+=("${pair#*:}")
	done
	[ ${#packages[@]} = 0 ] || from_debian "${packages[@]}"
}

# The tests of containers start their own daemons, and the test of docs/operate/deploy.md its own nginx.
start_engines() { lacking dockerd:docker.io podman:podman runc:runc newuidmap:uidmap rootlesskit:rootlesskit skopeo:skopeo ip:iproute2; }
start_operation() { lacking age:age pebble:pebble promtool:prometheus; }
start_nginx() { lacking nginx:nginx; }
start_varnish() { lacking varnishd:varnish; }

# The tests start their own servers. Debian 12 has no Valkey.
start_redis() {
	lacking redis-server:redis-server
	command -v valkey-server >/dev/null || from_conda valkey-server 9.1.0
}

start_wine() { "$root/scripts/wine.sh" start; }
stop_wine() { "$root/scripts/wine.sh" stop; }

# ORAS pushes artifacts that are not images. Debian does not have it.
start_oras() { command -v oras >/dev/null || from_conda oras 1.2.3 || from_source oras.land/oras/cmd/oras v1.2.3; }

start_actionlint() { command -v actionlint >/dev/null || from_conda actionlint 1.7.12 || from_source github.com/rhysd/actionlint/cmd/actionlint v1.7.12; }

# The tests of the chart use the same Helm as the other tests of the deployment files.
start_helm() { bash -c '. "$1/deploy/test/tools.sh" && need_helm && ln -sf "$prefix/bin/helm" "$programs/bin/helm"' - "$root"; }

# versitygw is an S3 server that keeps a bucket in a directory. Neither Debian nor conda-forge has it.
s3dir=$dir/s3
s3version=v1.8.0
s3port=${MCPHUB_S3_PORT:-17070}

s3_answers() {
	[ "$(curl -s -m 5 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$s3port/tests" 2>/dev/null)" = 403 ]
}

start_s3() {
	s3_answers && return
	mkdir -p "$s3dir/data/tests"
	from_source github.com/versity/versitygw/cmd/versitygw "$s3version" || return 1
	[ -s "$s3dir/key" ] || (umask 077 && head -c 16 /dev/urandom | od -An -tx1 | tr -d ' \n' >"$s3dir/key")
	run_apart "$s3dir/log" "$s3dir/pid" env ROOT_ACCESS_KEY=tests ROOT_SECRET_KEY="$(cat "$s3dir/key")" \
		"$programs/bin/versitygw" --port "127.0.0.1:$s3port" posix "$s3dir/data"
	for _ in $(seq 60); do
		s3_answers && note "an S3 server runs on 127.0.0.1:$s3port" && return
		sleep 0.5
	done
	note "the S3 server did not start, see $s3dir/log"
	return 1
}

stop_s3() { end "$s3dir/pid" "$s3dir" "the S3 server"; }

print_env() {
	if pgpid >/dev/null; then
		echo "export MCPHUB_TEST_POSTGRES='postgres://mcphub@127.0.0.1:$pgport/postgres?sslmode=disable'"
	fi
	if [ -x "$uvdir/bin/uvx" ]; then
		echo "export PATH='$uvdir/bin':\"\$PATH\""
	fi
	echo "export PATH=\"\$PATH\":'$programs/bin'"
	if s3_answers; then
		echo "export MCPHUB_TEST_S3='http://tests:$(cat "$s3dir/key")@127.0.0.1:$s3port'"
	fi
	print_search_env
	print_metrics_env
}

mkdir -p "$dir"
command=${1:-}
shift
case $command in
start)
	[ $# -gt 0 ] || set -- postgres s3 tools
	for name; do
		declare -F "start_$name" >/dev/null || { note "unknown service $name"; exit 2; }
	done
	for name; do "start_$name" & done
	wait
	;;
stop)
	[ $# -gt 0 ] || set -- wine opensearch weaviate influxdb s3 postgres
	for name; do "stop_$name"; done
	;;
env) print_env ;;
*)
	echo "usage: $0 start|stop|env" >&2
	exit 2
	;;
esac
