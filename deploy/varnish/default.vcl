# Varnish in front of a hub; see docs/operate/cdn.md.
#
#   varnishd -F -f default.vcl -a :6081 -a purge=:6091
#
# Only the hubs may reach port 6091. The hub's Cache-Control decides what is stored, and for how long.
vcl 4.1;

import std;

backend hub {
	.host = "hub";
	.port = "8080";
	.first_byte_timeout = 300s; # A publish can wait for its checks.
}

sub purge_tags {
	if (req.method != "BAN" || req.http.Purge-Tags !~ "^[a-z0-9-]+(,[a-z0-9-]+)*$") {
		return (synth(400, "Expected BAN with Purge-Tags"));
	}
	if (!std.ban("obj.http.Cache-Tag ~ (^|,)(" + regsuball(req.http.Purge-Tags, ",", "|") + ")(,|$)")) {
		return (synth(500, std.ban_error()));
	}
	return (synth(200, "Purged"));
}

sub vcl_recv {
	# An ACL would not do: behind a proxy for TLS, all visitors have that proxy's address.
	if (local.socket == "purge") {
		call purge_tags;
	}
	if (req.url ~ "^/metrics") {
		return (synth(404));
	}

	# The hub ignores credentials for these files, so one copy serves everyone.
	if (req.url ~ "^/(public|assets)/") {
		unset req.http.Authorization;
		unset req.http.Cookie;
	}
	if (req.http.Cookie !~ "mcphub_") {
		unset req.http.Cookie;
	}

	# Varnish would hold a private layer in memory while a slow client reads it.
	if (req.url ~ "^/v2/.+/blobs/" && req.http.Authorization) {
		return (pipe);
	}
	if ((req.method != "GET" && req.method != "HEAD") || req.http.Authorization || req.http.Cookie) {
		return (pass);
	}

	# The hub counts these requests as downloads and installs.
	if (req.http.Mcpm-Command || (req.http.User-Agent ~ "^mcpm/" && req.url ~ "/versions/")) {
		return (pass);
	}
	return (hash);
}

sub vcl_backend_response {
	if (beresp.http.Cache-Control !~ "^public" || beresp.http.Set-Cookie) {
		set beresp.uncacheable = true;
		set beresp.ttl = 60s; # For this long, requests for the URL do not wait for each other.
		return (deliver);
	}
	if (beresp.http.Cache-Control !~ "stale-while-revalidate") {
		set beresp.grace = 0s;
	}

	# These describe the first request only.
	unset beresp.http.X-Request-Id;
	unset beresp.http.RateLimit-Limit;
	unset beresp.http.RateLimit-Remaining;
	unset beresp.http.RateLimit-Reset;
	return (deliver);
}

sub vcl_deliver {
	# A second cache behind this one gets no purges, so it must not use the long lifetime.
	if (resp.http.Cache-Tag) {
		set resp.http.Cache-Control = regsub(resp.http.Cache-Control, "s-maxage=\d+", "s-maxage=0");
		unset resp.http.Cache-Tag;
	}
}

sub vcl_synth {
	if (local.socket == "purge" && resp.status == 200) {
		set resp.http.Purged = "yes";
	}
}
