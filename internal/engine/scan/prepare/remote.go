package prepare

import (
	"context"
	"errors"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const remoteTime = 20 * time.Second

// listRemote asks a remote server for its texts. Its tools are never called, since they act on someone's real service.
func (p *Preparer) listRemote(ctx context.Context, t *findings.Target, m *manifest.Manifest, spec manifest.ServerSpec) error {
	if p.Packages.Offline {
		return errOffline
	}

	l, missing, err := manifest.Launch(m, spec, map[string]string{})
	if err != nil {
		return err
	}

	if len(missing) > 0 {
		return errors.New("it needs a value for " + missing[0].Name)
	}

	ctx, cancel := context.WithTimeout(ctx, remoteTime)
	defer cancel()

	_, err = transport.Explore(ctx, &transport.Server{
		Transport: l.Transport,
		URL:       l.URL,
		Headers:   l.Headers,
	}, p.HTTP, "mcpm", p.Version, func(session *mcp.ClientSession, r *transport.Report) {
		t.AddListed(r.Instructions, r.Capabilities)
		t.AddListed("", transport.SkillTexts(ctx, session, r.Capabilities))
	})

	return err
}

// errOffline names no setting, since the users of a hub read it.
var errOffline = errors.New("the scan had no network")
