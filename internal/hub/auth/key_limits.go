package auth

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// maxLimits is how many targets or addresses a key can have.
const maxLimits = 50

// parseLimit validates a limit as a user wrote it, and returns its stored form, or nil if it limits nothing.
func parseLimit(in core.Limit) (*core.Limit, error) {
	if len(in.Targets)+len(in.Actions)+len(in.Addresses) == 0 {
		return nil, nil
	}

	if n := max(len(in.Targets), len(in.Addresses)); n > maxLimits {
		return nil, core.Errorf(core.Invalid, "a key can have up to %d servers, namespaces, or addresses, not %d", maxLimits, n)
	}

	out := &core.Limit{}

	for _, text := range in.Targets {
		target, err := parseTarget(text)
		if err != nil {
			return nil, err
		}

		out.Targets = append(out.Targets, target)
	}

	for _, p := range in.Actions {
		if !slices.Contains(core.Permissions, p) {
			return nil, core.Errorf(core.Invalid, "unknown action %.40q: use read, stage, publish, maintain, manage, audit, or approve", p)
		}

		if !slices.Contains(out.Actions, p) {
			out.Actions = append(out.Actions, p)
		}
	}

	for _, text := range in.Addresses {
		network, err := parseNetwork(text)
		if err != nil {
			return nil, core.Errorf(core.Invalid, "%.60q is not an IP address or a network such as 192.0.2.0/24", text)
		}

		out.Addresses = append(out.Addresses, network.String())
	}

	return out, nil
}

// parseTarget parses "@acme", "@acme/*", or "@acme/db".
func parseTarget(text string) (string, error) {
	text = strings.TrimSuffix(text, "/*")
	if !strings.Contains(text, "/") {
		return core.ParseScope(text)
	}

	name, err := core.ParseMirrorName(text)

	return string(name), err
}

func parseNetwork(text string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return addr.Unmap().Prefix(addr.Unmap().BitLen())
	}

	network, err := netip.ParsePrefix(text)

	return network.Masked(), err
}

// allowsAddress reports whether a key with a limit, which may be nil, can be used from an address.
func allowsAddress(l *core.Limit, address string) bool {
	if l == nil || len(l.Addresses) == 0 {
		return true
	}

	addr, err := netip.ParseAddr(address)

	return err == nil && slices.ContainsFunc(l.Addresses, func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.Contains(addr.Unmap().WithZone(""))
	})
}
