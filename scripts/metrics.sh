# shellcheck shell=bash
# InfluxDB and an OpenTelemetry collector for tests. scripts/services.sh sources this file, and sets root and dir.
# shellcheck disable=SC2154

influxdir=$dir/influxdb
influxport=${MCPHUB_INFLUXDB_PORT:-18086}

influxdb_answers() {
	alive "$influxdir/pid" influxd >/dev/null && [ "$(curl -s -m 5 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$influxport/ping")" = 204 ]
}

start_influxdb() {
	influxdb_answers && return
	command -v influxd >/dev/null || from_debian influxdb || return 1
	rm -rf "$influxdir"
	mkdir -p "$influxdir"
	(umask 077 && head -c 16 /dev/urandom | od -An -tx1 | tr -d ' \n' >"$influxdir/key")
	# Debian's build and InfluxData's have different names for the switch of usage reports.
	cat >"$influxdir/config" <<-END
		reporting-enabled = false
		reporting-disabled = true
		bind-address = "127.0.0.1:$((influxport + 1))"
		[meta]
		dir = "$influxdir/meta"
		[data]
		dir = "$influxdir/data"
		wal-dir = "$influxdir/wal"
		query-log-enabled = false
		[monitor]
		store-enabled = false
		[http]
		bind-address = "127.0.0.1:$influxport"
		auth-enabled = true
		log-enabled = false
	END
	run_apart "$influxdir/log" "$influxdir/pid" influxd run -config "$influxdir/config"
	for _ in $(seq 60); do
		if influxdb_answers; then
			curl -sf -o /dev/null "http://127.0.0.1:$influxport/query" \
				--data-urlencode "q=CREATE USER tests WITH PASSWORD '$(cat "$influxdir/key")' WITH ALL PRIVILEGES" || break
			note "InfluxDB runs on 127.0.0.1:$influxport"
			return
		fi
		sleep 0.5
	done
	note "InfluxDB did not start, see $influxdir/log"
	return 1
}

stop_influxdb() { end "$influxdir/pid" influxd InfluxDB; }

# The test starts the collector itself. Neither Debian nor conda-forge has one.
otelcol=$programs/otelcol-$(cat "$root"/scripts/otelcol/{go.mod,main.go} | cksum | cut -d' ' -f1)

start_otelcol() {
	[ -x "$otelcol" ] && return
	note "building an OpenTelemetry collector"
	GOWORK=off CGO_ENABLED=0 go build -C "$root/scripts/otelcol" -ldflags '-s -w' -o "$otelcol" . >"$programs/otelcol.log" 2>&1 && return
	note "cannot build the collector: see $programs/otelcol.log"
	return 1
}

print_metrics_env() {
	if influxdb_answers; then
		echo "export MCPHUB_TEST_INFLUXDB='influxdb://tests:$(cat "$influxdir/key")@127.0.0.1:$influxport'"
	fi
	if [ -x "$otelcol" ]; then
		echo "export MCPHUB_TEST_OTELCOL='$otelcol'"
	fi
}
