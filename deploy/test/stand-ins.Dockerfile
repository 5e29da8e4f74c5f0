# Each stage has the entry point, user, and paths of the image that it stands in for, as far as the Compose files use them.

FROM stand-in/services AS postgres
COPY start-postgres.sh /
RUN install -d -m 700 -o postgres /var/lib/postgresql/data
USER postgres
STOPSIGNAL SIGINT
ENTRYPOINT ["/start-postgres.sh"]
CMD ["postgres"]

FROM stand-in/services AS valkey

FROM stand-in/services AS versitygw
COPY versitygw /usr/local/bin/
ENTRYPOINT ["versitygw"]

FROM stand-in/services AS caddy
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]

FROM stand-in/services AS varnish
CMD ["varnishd", "-F", "-f", "/etc/varnish/default.vcl", "-a", ":80"]

FROM stand-in/services AS prometheus
ENTRYPOINT ["prometheus"]
CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
