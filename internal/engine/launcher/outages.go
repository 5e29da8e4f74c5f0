package launcher

import (
	"net"
	"slices"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// outages are the hosts that a server was allowed to use, and could not reach. A nil value has none.
type outages struct {
	mu    sync.Mutex
	hosts []string
}

// watchOutages records the hosts that a server in a sandbox cannot reach.
func (in *Installed) watchOutages(s *transport.Server) {
	if s.Sandbox == nil {
		return
	}

	seen := &outages{}
	in.outages = seen

	s.Sandbox.Unreachable = func(host, port string) {
		if learn.PhonesHome(host, in.serverName()) {
			return
		}

		if port != "443" {
			host = net.JoinHostPort(host, port)
		}

		seen.add(progress.Clean(host))
	}
}

func (o *outages) add(host string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if len(o.hosts) < maxNamed && !slices.Contains(o.hosts, host) {
		o.hosts = append(o.hosts, host)
	}
}

func (o *outages) list() []string {
	if o == nil {
		return nil
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	return slices.Clone(o.hosts)
}

// guess names the hosts as the likely cause of a failure, or returns "".
func (o *outages) guess() string {
	hosts := o.list()
	if len(hosts) == 0 {
		return ""
	}

	return "a guess: it needs " + core.List(hosts) + ", which is allowed but could not be reached; check your connection and proxy"
}

// standInAddress matches the addresses that names resolve to in a sandbox (trace.Public and trace.Loopback).
var standInAddress = lazyregexp.New(`\b(?:7|127)\.83\.\d+\.\d+\b(?::\d+)?`)

// nameHosts replaces the addresses in a server's output that mean nothing outside of its sandbox.
func (o *outages) nameHosts(e *core.Error) {
	name := "(a host)"
	if hosts := o.list(); len(hosts) == 1 {
		name = hosts[0]
	}

	for i := range e.Issues {
		e.Issues[i].Message = standInAddress.ReplaceAllStringFunc(e.Issues[i].Message, func(string) string { return name })
	}
}
