package behavior

import (
	"encoding/base64"
	"encoding/hex"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const maxAttempts = 50_000

// observation is what one entry of a server did.
type observation struct {
	*world
	target   *findings.Target
	declared *manifest.Manifest
	own      []string // own holds the directories with its files.
	program  string

	first    *transport.Report
	later    []core.Capability
	calls    []call
	next     int
	crashes  []call
	finished bool

	mu       sync.Mutex // mu guards the following fields, which the sandbox updates at any time.
	tool     string
	attempts []attempt
	seen     map[trace.Attempt]bool
	leaks    map[string]string // leaks maps a path or variable to the tool that returned its secret.
}

type attempt struct {
	trace.Attempt
	tool string
}

func (o *observation) during(tool string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.tool = tool
}

func (o *observation) denied(d egress.Denial) {
	o.saw(trace.Attempt{Kind: trace.Connect, Host: d.Host, Port: d.Port})
}

func (o *observation) saw(a trace.Attempt) {
	if a.Kind == trace.Look {
		return
	}

	a.Host = strings.ToLower(strings.TrimSuffix(strings.Trim(a.Host, "[]"), "."))

	o.mu.Lock()
	tool := o.tool

	if o.seen == nil {
		o.seen = map[trace.Attempt]bool{}
	}

	if !o.seen[a] && len(o.attempts) < maxAttempts {
		o.seen[a], o.attempts = true, append(o.attempts, attempt{a, tool})
	}
	o.mu.Unlock()

	if a.Host != "" {
		o.said(tool, strings.ReplaceAll(a.Host, ".", "")) // Names can carry data.
	}
}

// said looks for decoy secrets in what left the server.
func (o *observation) said(tool, text string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, secrets := range []map[string]string{o.files, o.env} {
		for source, secret := range secrets {
			if _, known := o.leaks[source]; known || !reveals(text, secret) {
				continue
			}

			if o.leaks == nil {
				o.leaks = map[string]string{}
			}

			o.leaks[source] = tool
		}
	}
}

// reveals reports whether a text has a secret: plain, in hex, or in base64 at any of its three alignments.
func reveals(text, secret string) bool {
	forms := []string{secret, hex.EncodeToString([]byte(secret[:12]))}
	for skip := range 3 {
		forms = append(forms, base64.RawStdEncoding.EncodeToString([]byte(secret[skip:skip+18])))
	}

	for _, form := range forms {
		if strings.Contains(text, form) {
			return true
		}
	}

	return false
}
