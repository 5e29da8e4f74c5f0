// Package learn turns what a server tried to do into the permissions that it needs.
package learn

import (
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Recorder records what a server tries to do. It is safe for concurrent use.
type Recorder struct {
	mu     sync.Mutex
	seen   []trace.Attempt
	hosts  []Host
	cutOff bool
}

// Host is a host that the server tried to reach.
type Host struct {
	Host   string `json:"host"` // Host is a name or address.
	Port   string `json:"port,omitempty"`
	Passed bool   `json:"passed"`           // The proxy allowed it.
	Direct bool   `json:"direct,omitempty"` // The connection bypassed the proxy, which never works.
	Reason string `json:"reason,omitempty"` // Reason says why the proxy refused it.
}

// Rule returns the permission that allows this connection.
func (h Host) Rule() string { return net.JoinHostPort(h.Host, h.Port) }

// maxHosts is the maximum number of recorded hosts.
const maxHosts = 1000

// Into connects the recorder to a sandbox. files is false for a container, whose files are not those of this machine.
func (r *Recorder) Into(spec *sandbox.Spec, own []string, files bool) {
	spec.Learn = &sandbox.Learn{Quiet: own, Passed: func(host, port string) {
		r.host(Host{
			Host:   host,
			Port:   port,
			Passed: true,
		})
	}}
	if files {
		spec.Learn.Saw = r.saw
	}

	told := spec.Denied
	spec.Denied = func(d egress.Denial) {
		if told != nil {
			told(d)
		}

		r.host(Host{Host: d.Host, Port: d.Port, Reason: d.Reason})
	}
}

func (r *Recorder) saw(a trace.Attempt) {
	switch a.Kind {
	case trace.Connect:
		r.host(Host{Host: a.Host, Port: a.Port, Direct: true})
	case trace.More:
		r.mu.Lock()
		r.cutOff = true
		r.mu.Unlock()
	case trace.Lookup:
		// A lookup is ignored, because the connection that follows has both host and port.
	default:
		r.mu.Lock()
		r.seen = append(r.seen, a)
		r.mu.Unlock()
	}
}

func (r *Recorder) host(h Host) {
	h.Host = strings.ToLower(strings.TrimSuffix(strings.Trim(h.Host, "[]"), "."))

	r.mu.Lock()
	defer r.mu.Unlock()

	if slices.Contains(r.hosts, h) {
		return
	}

	if len(r.hosts) == maxHosts {
		r.cutOff = true
		return
	}

	r.hosts = append(r.hosts, h)
}

// Learned is the result.
type Learned struct {
	Name        string               `json:"name"`
	Version     string               `json:"version,omitempty"`
	Permissions manifest.Permissions `json:"permissions"` // Permissions is the minimal permissions for everything that it tried.
	Hosts       []Host               `json:"hosts"`
	Files       []File               `json:"files"`              // Files holds the files behind the permissions.
	Programs    []string             `json:"programs"`           // Programs holds the programs that it started.
	Secrets     []string             `json:"secrets"`            // Secrets lists paths with keys, which are never suggested.
	Doubtful    []SuspiciousHost     `json:"doubtful,omitempty"` // Doubtful holds the hosts that are never suggested.
	Wide        []string             `json:"wide"`               // Wide holds the directories that contain too much to be suggested.
	Lost        []string             `json:"lost"`               // Lost holds the files that it saved in its temporary home.
	Unused      []string             `json:"unused"`             // Unused holds the permissions in its mcp.json that it did not use.
	RunLater    []string             `json:"runLater,omitempty"` // RunLater holds what it tried to change and other programs run, which is never suggested.
	Container   bool                 `json:"container,omitempty"`
	CutOff      bool                 `json:"cutOff,omitempty"` // The server tried more than was recorded.
}

// SuspiciousHost is a host that the server tried to reach, and that the user has to allow explicitly.
type SuspiciousHost struct {
	Rule   string `json:"rule"`
	Reason string `json:"reason"`
}

// File is a path that the server used.
type File struct {
	Path   string `json:"path"`
	Access string `json:"access"` // Access is read or write.
}

// Learned returns the permissions for what was recorded so far.
func (r *Recorder) Learned(at Place, declared *manifest.Permissions) *Learned {
	r.mu.Lock()
	seen := slices.Clone(r.seen)
	hosts := slices.Clone(r.hosts)
	cutOff := r.cutOff
	r.mu.Unlock()

	out := &Learned{
		Hosts:    hosts,
		CutOff:   cutOff,
		Files:    []File{},
		Programs: []string{},
		Secrets:  []string{},
		Wide:     []string{},
		Lost:     []string{},
		Unused:   []string{},
	}
	if out.Hosts == nil {
		out.Hosts = []Host{}
	}

	at.checked = map[string]bool{}
	needs := at.classify(seen, out)

	p := &out.Permissions
	for _, n := range collapse(at, needs) {
		p.Filesystem = append(p.Filesystem, manifest.PathPermission{Path: at.manifestPath(n.Path), Access: n.Access})
	}

	for _, path := range slices.Sorted(maps.Keys(needs)) {
		out.Files = append(out.Files, File{at.manifestPath(path), needs[path]})
	}

	if rules := at.outbound(hosts, out); len(rules) > 0 {
		p.Network = &manifest.NetworkPermissions{Outbound: rules}
	}

	p.Subprocess = len(out.Programs) > 0
	if declared != nil {
		// The use of variables, secrets, and resources is not recorded, so these permissions stay as declared.
		p.Environment = declared.Environment
		p.Secrets = declared.Secrets
		p.Resources = declared.Resources
		out.Unused = unusedPermissions(at, declared, needs, hosts, out.Programs)
	}

	return out
}

// outbound returns the rules for the hosts, except for those that no rule can allow. It adds the doubtful ones to l.
func (at Place) outbound(hosts []Host, l *Learned) []string {
	var out []string

	for _, h := range hosts {
		rule := h.Rule()
		if _, err := egress.ParseRule(rule); err != nil {
			continue
		}

		if h.cannotBeAllowed() || slices.Contains(out, rule) {
			continue
		}

		if d := (SuspiciousHost{rule, SuspicionOf(h.Host, at.Server)}); d.Reason == "" {
			out = append(out, rule)
		} else if !slices.Contains(l.Doubtful, d) {
			l.Doubtful = append(l.Doubtful, d)
		}
	}

	slices.Sort(out)

	return out
}

// cannotBeAllowed reports whether no rule can allow this host. Addresses on this machine can only be reached through the proxy,
// and names of private addresses are refused until the user allows the address.
func (h Host) cannotBeAllowed() bool {
	if h.Direct {
		ip := net.ParseIP(h.Host)
		return ip != nil && (ip.IsLoopback() || ip.IsLinkLocalUnicast() || ip.IsUnspecified())
	}

	if h.Passed || h.Reason == egress.NoRule {
		ip := net.ParseIP(h.Host)
		return ip != nil && ip.IsLinkLocalUnicast()
	}

	return net.ParseIP(h.Host) == nil
}

// unusedPermissions returns declared permissions that were not used. The server may still need them at other times.
func unusedPermissions(at Place, declared *manifest.Permissions, needs map[string]string, hosts []Host, programs []string) []string {
	out := []string{}

	if declared.Network != nil {
		for _, text := range declared.Network.Outbound {
			rule, err := egress.ParseRule(text)
			if err == nil && !slices.ContainsFunc(hosts, func(h Host) bool { return rule.Matches(h.Host, h.Port) }) {
				out = append(out, "network "+text)
			}
		}
	}

	for _, f := range declared.Filesystem {
		path := at.machinePath(f.Path)

		used := false
		for need, access := range needs {
			used = used || (within(need, path) && (access == f.Access || f.Access == "read"))
		}

		if !used {
			out = append(out, f.Access+" "+f.Path)
		}
	}

	if declared.Subprocess && len(programs) == 0 {
		out = append(out, "subprocess")
	}

	return out
}
