package hosted

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
)

// Networks are the private addresses that the operator lets hosted servers reach: networks such as 10.1.2.0/24, or addresses with a port.
type Networks []string

// Check fails for an invalid entry.
func (n Networks) Check() error {
	for _, text := range n {
		_, notNetwork := netip.ParsePrefix(text)
		_, notAddress := netip.ParseAddrPort(text)

		if notNetwork != nil && notAddress != nil {
			return core.Errorf(core.Invalid, "hosting-networks: %q is not a network or an address with a port", text).WithHint("for example 10.1.2.0/24 or 10.1.2.3:5432")
		}
	}

	return nil
}

// Allow reports whether a private address is listed. The runner's own machine needs an entry with the port, and the addresses of
// cloud metadata are never allowed.
func (n Networks) Allow(to netip.AddrPort) bool {
	address := to.Addr().Unmap()
	if address.IsLinkLocalUnicast() || address.IsUnspecified() {
		return false
	}

	return slices.ContainsFunc(n, func(text string) bool {
		network, err := netip.ParsePrefix(text)
		if err == nil {
			return network.Contains(address) && !address.IsLoopback()
		}

		listed, _ := netip.ParseAddrPort(text) // Check has refused other texts.

		return listed == netip.AddrPortFrom(address, to.Port())
	})
}

// CheckRule fails if a rule of a sandbox names a private address that is not listed. Other rules never reach such an address.
func (n Networks) CheckRule(rule string) error {
	host, port, err := net.SplitHostPort(strings.ToLower(rule))
	if err != nil {
		return core.Errorf(core.Invalid, "%.100q is not HOST:PORT", rule)
	}

	host = strings.TrimRight(host, ".")
	if !safehttp.PrivateHost(host) && !egress.IsLocal(host) {
		return nil
	}

	if port == "*" {
		port = "0"
	}

	to, err := netip.ParseAddrPort(net.JoinHostPort(host, port))
	if err == nil && n.Allow(to) {
		return nil
	}

	return core.Errorf(core.Forbidden, "a hosted server cannot connect to %s, a local or private address", rule).
		WithHint("the operator of the hub can list an address in the setting hosting-networks")
}

// CheckHost fails unless "HOST:PORT" from a member's value matches one of the owner's patterns.
func CheckHost(patterns []string, address string) error {
	rules, err := egress.ParseRules(patterns)
	if err != nil {
		return err
	}

	host, port, _ := net.SplitHostPort(address) // An invalid address has no host.
	exact := host != "" && !strings.Contains(address, "*")

	if exact && slices.ContainsFunc(rules, func(r egress.Rule) bool { return r.Matches(host, port) }) {
		return nil
	}

	return core.Errorf(core.Forbidden, "your value names %s, which the owners of this endpoint have not allowed", address).
		WithHint("ask an owner to add it to the hosts of the endpoint")
}
