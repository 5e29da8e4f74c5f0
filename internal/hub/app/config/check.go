package config

import (
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// leastConnections leaves room for requests while background work and a backup hold connections.
const leastConnections = 4

// complete checks the settings, and derives values from them.
func (c *Config) complete() error {
	if err := c.checkPasswords(); err != nil {
		return err
	}

	if !slices.Contains([]string{"all", "web", "worker"}, c.Role) {
		return core.Errorf(core.Invalid, "unknown role %q: use all, web or worker", c.Role)
	}

	host, port, err := net.SplitHostPort(c.Addr)
	if err != nil {
		return core.Errorf(core.Invalid, "addr %q is not HOST:PORT", c.Addr).WithHint("for example 127.0.0.1:8080, or :8080 for every address of this machine")
	}

	if c.BaseURL == "" {
		if ip := net.ParseIP(host); host == "" || (ip != nil && (ip.IsUnspecified() || ip.IsLoopback())) {
			host = "localhost"
		}

		c.BaseURL = c.Scheme() + net.JoinHostPort(host, port)
	}

	if c.EgressProxy != "" && !IsHTTP(c.EgressProxy) {
		return core.Errorf(core.Invalid, "egress-proxy %q is not an http or https URL", redact.Address(c.EgressProxy)).
			WithHint("example: http://proxy.example.com:3128")
	}

	u, err := url.Parse(c.BaseURL)
	if err != nil || !IsHTTP(c.BaseURL) || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return core.Errorf(core.Invalid, "base-url %q is not an http or https URL", redact.Address(c.BaseURL)).
			WithHint("for example https://hub.example.com or https://example.com/mcp")
	}

	if c.CheckCert && u.Scheme != "https" {
		return core.Errorf(core.Invalid, "check-certificate requires an https base-url, not %q", c.BaseURL).WithHint("set --base-url to the public address")
	}

	c.BaseURL = strings.TrimRight(c.BaseURL, "/")

	c.Prefix = strings.TrimRight(u.EscapedPath(), "/")
	if c.MaxBundle <= 0 || c.MaxBundle > registry.DefaultMaxBundle {
		return core.Errorf(core.Invalid, "max-bundle must be between 1 and %[2]d, not %[1]d", c.MaxBundle, registry.DefaultMaxBundle).
			WithHint("mcpm does not support larger bundles")
	}

	if !slices.Contains([]string{"off", "accounts", "everyone"}, c.Playground) {
		return core.Errorf(core.Invalid, "unknown playground setting %q: use off, accounts, or everyone", c.Playground)
	}

	if c.Connections < leastConnections {
		return core.Errorf(core.Invalid, "database-connections must be at least %d, not %d", leastConnections, c.Connections).
			WithHint("if the database has too few for all hubs, raise its max_connections, or use a pooler")
	}

	if c.UsageSenders < 1 {
		return core.Errorf(core.Invalid, "usage-min-senders must be at least 1, not %d", c.UsageSenders)
	}

	if _, err := core.ParseVisibility(c.Visibility); err != nil {
		return err
	}

	if c.Quota, err = parseQuota(c.ImageQuota); err != nil {
		return err
	}

	if c.McpmVersion != "" && c.McpmVersion != noMcpm && releaseOf(c.McpmVersion) == "" {
		return core.Errorf(core.Invalid, "mcpm-version %q is not a release version", c.McpmVersion).WithHint("example: 1.4.2, or none")
	}

	if err := c.checkOperation(); err != nil {
		return err
	}

	if err := c.checkHosting(); err != nil {
		return err
	}

	if err := c.checkSignIn(); err != nil {
		return err
	}

	return c.checkEdge()
}

// noMcpm turns off the announcement of new mcpm versions.
const noMcpm = "none"

// LatestMcpm returns the latest mcpm version to announce, or "" for none. Development builds announce none by default.
func (c *Config) LatestMcpm() string {
	switch c.McpmVersion {
	case noMcpm:
		return ""
	case "":
		return releaseOf(c.Version)
	}

	return releaseOf(c.McpmVersion)
}

// releaseOf returns the number of a release, without a v. It returns "" for other versions.
func releaseOf(s string) string {
	v, err := core.ParseVersion(strings.TrimPrefix(s, "v"))
	if err != nil || v.Pre != "" {
		return ""
	}

	return strings.TrimPrefix(s, "v")
}

// ParseSize reads "32MiB", "1GiB" or a number of bytes.
func ParseSize(s string) (int64, error) {
	digits := strings.TrimRight(s, "KMGiB")
	n, err := strconv.ParseInt(digits, 10, 64)

	shift, ok := map[string]int{"": 0, "B": 0, "KiB": 10, "MiB": 20, "GiB": 30}[s[len(digits):]]
	if err != nil || !ok || n <= 0 || n > 1<<40 {
		return 0, core.Errorf(core.Invalid, "%q is not a size", s).WithHint("example: 32MiB")
	}

	return n << shift, nil
}

// parseQuota reads a size, or 0 for no limit.
func parseQuota(s string) (int64, error) {
	if s == "0" {
		return 0, nil
	}

	n, err := ParseSize(s)
	if err != nil {
		return 0, core.Errorf(core.Invalid, "image-quota %q is not a size", s).WithHint("example: 10GiB, or 0 for no limit")
	}

	return n, nil
}

// IsHTTP reports whether a text is an http or https URL with a host.
func IsHTTP(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}
