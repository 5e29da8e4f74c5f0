package relay

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/meter"
	"github.com/mcphub/mcphub/internal/mcpm/meter/otlp"
	"github.com/mcphub/mcphub/internal/mcpm/meter/usage"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
)

const (
	shareEvery = time.Hour
	shareGrace = time.Second // shareGrace is how long a report that is on its way may delay the exit.
)

// MeterConfig is what Meters need of the process.
type MeterConfig struct {
	store.Machine
	Version string      // Version is that of mcpm.
	Files   [3]*os.File // Files has stdin, stdout, and stderr.
	Now     func() time.Time
	Report  progress.Reporter
	Client  func(hub string) (*wire.Client, error)

	Collectors []string // Collectors are those that the rules of this machine name.
}

// Meters measures the servers of one command. Errors in measuring never keep a server from starting.
type Meters struct {
	HTTP bool // HTTP means that clients reach mcpm over HTTP.

	config   MeterConfig
	settings *store.Settings
	recorder *usage.Recorder // recorder is nil if no figures are kept.

	exporters []*otlp.Exporter

	closing    chan struct{}
	stop       context.CancelFunc
	background sync.WaitGroup
}

// Collector returns the settings for the export with OTLP, or nil if there is none.
func Collector(local store.Machine, s *store.Settings, version string) (*otlp.Config, error) {
	if local.Offline || s.OTLPEndpoint == store.None {
		return nil, nil
	}

	return otlp.Read(local.Getenv, s.OTLPEndpoint, version)
}

// StartMeters returns the meters of a command, which must close them after its servers have ended.
func StartMeters(ctx context.Context, config MeterConfig) (*Meters, error) {
	s, err := config.Settings()
	if err != nil {
		return nil, err
	}

	h, err := config.Home()
	if err != nil {
		return nil, err
	}

	m := &Meters{config: config, settings: s, closing: make(chan struct{})}
	ctx, m.stop = context.WithCancel(ctx)

	if !s.NoMetrics {
		m.recorder = &usage.Recorder{
			Dir:    usage.DirIn(h.Dir),
			Now:    config.Now,
			Failed: m.warning("cannot keep the figures for mcpm metrics"),
		}
	}

	m.export(Collector(config.Machine, s, config.Version))

	m.exportForRules()

	if m.recorder != nil && s.SharesUsage() && !config.Offline {
		m.background.Go(func() { m.share(ctx) })
	}

	return m, nil
}

// Collect sends the calls on a connection to the collectors that rules name. It is for commands that use a server for a moment, which
// the user's own figures leave out. Like Conn, it adds the guard, which may be nil.
func Collect(ctx context.Context, config MeterConfig, in *launcher.Installed, s *transport.Server, g *Guard, c *transport.Conn) {
	if len(config.Collectors) == 0 {
		if g != nil {
			g.Conn(ctx, c)
		}

		return
	}

	m := &Meters{config: config, closing: make(chan struct{}), stop: func() {}}
	m.exportForRules()
	m.Conn(ctx, in, s, g, c)
	c.AfterStop(m.Close)
}

// exportForRules ignores the user's variables: they neither redirect nor stop this export, and their headers are not for this collector.
func (m *Meters) exportForRules() {
	for _, address := range m.config.Collectors {
		m.export(otlp.Read(func(string) string { return "" }, address, m.config.Version))
	}
}

func (m *Meters) export(c *otlp.Config, err error) {
	warn := m.warning("cannot export with OTLP")

	if err != nil {
		warn(err)
	} else if c != nil {
		m.exporters = append(m.exporters, c.Start(warn))
	}
}

func (m *Meters) observers(peer otlp.Peer) (all []meter.Observer) {
	for _, e := range m.exporters {
		all = append(all, e.Observer(peer))
	}

	return all
}

func (m *Meters) warning(what string) func(error) {
	return func(err error) {
		text := err.Error()
		if e, ok := errors.AsType[*core.Error](err); ok {
			text += phrase.Prefixed("; ", e.Hint)
		}

		m.config.Report.Warnf("%s: %s", what, progress.Clean(text))
	}
}

func (m *Meters) share(ctx context.Context) {
	for {
		// The user may withdraw the consent while a gateway runs for days.
		s, err := store.LoadSettings(m.config.UserHome, "", m.config.Getenv)
		if err == nil && s.SharesUsage() {
			err = m.recorder.Dir.Send(ctx, m.config.Now(), m.config.Client)
		}

		if err != nil {
			m.config.Report.Debugf("mcpm: cannot send the daily totals: %v\n", err)
		}

		select {
		case <-time.After(shareEvery):
		case <-m.closing:
			return
		}
	}
}

// Close stores and exports the remaining measurements.
func (m *Meters) Close() {
	close(m.closing)

	limit := time.AfterFunc(shareGrace, m.stop)
	defer limit.Stop()

	if m.recorder != nil {
		m.recorder.Flush()
	}

	for _, e := range m.exporters {
		m.background.Go(e.Close)
	}

	m.background.Wait()
	m.stop()
}

func (m *Meters) source(in *launcher.Installed) usage.Source {
	s := usage.Source{
		Key:     usage.Key{Server: in.Name.String(), Version: in.Version()},
		Project: in.Project.Dir,
		Global:  in.Project.Global,
	}
	if !m.settings.SharesUsage() || in.Locked == nil || !store.IsHub(in.Locked.Registry) {
		return s
	}

	s.Hub = in.Locked.Registry
	s.Published = in.Locked.Of(in.Name).String()
	s.Declares = map[string]bool{}

	for _, c := range manifest.CapabilitiesOf(in.Published) {
		if c.Type == core.Tool {
			s.Declares[c.Name] = true
		}
	}

	return s
}

// outbound returns the session between the guard and the server. It measures the server's own times and errors, without the time
// that the guard waits for the user.
func (m *Meters) outbound(in *launcher.Installed, s *transport.Server, crashed func() bool) *meter.Session {
	observers := m.observers(otlp.Peer{Server: in.Name.String(), Version: in.Version(), HTTP: s.Remote(), URL: s.URL})

	if m.recorder != nil {
		observers = append(observers, m.recorder.Observer(m.source(in)))
	}

	return meter.New(crashed, observers...)
}

// inbound returns the session between the client and the guard, which only traces need.
func (m *Meters) inbound(in *launcher.Installed, crashed func() bool) *meter.Session {
	if len(m.exporters) == 0 {
		return nil
	}

	return meter.New(crashed, m.observers(otlp.Peer{Server: in.Name.String(), Version: in.Version(), Inbound: true, HTTP: m.HTTP})...)
}

// Conn puts the meters and the guard, which may be nil, in front of a connected server.
func (m *Meters) Conn(ctx context.Context, in *launcher.Installed, s *transport.Server, g *Guard, c *transport.Conn) {
	crashed := func() bool { return c.Exit() != "" }
	watch := func(session *meter.Session) {
		c.In = session.Requests(c.In)
		c.Out = session.Responses(c.Out)
		c.AfterStop(session.Close)
	}

	watch(m.outbound(in, s, crashed))

	if g != nil {
		g.Conn(ctx, c)
	}

	watch(m.inbound(in, crashed))
}

// Files inserts the meters and the guard, which may be nil, between mcpm's standard streams and the server, and returns the
// streams for the server. stop must end the server. finish forwards the remaining output after the server has exited.
func (m *Meters) Files(in *launcher.Installed, s *transport.Server, g *Guard, crashed func() bool, stop func()) (
	files [3]*os.File, finish func(), err error,
) {
	if g == nil && len(m.exporters) == 0 && m.settings.From("metrics") == "" {
		return m.config.Files, func() {}, nil // With the guard off, users expect the server to get mcpm's streams directly.
	}

	files, finishInbound, err := m.inbound(in, crashed).Files(m.config.Files)
	if err != nil {
		return files, nil, err
	}

	var finishOutbound func()
	if outbound := m.outbound(in, s, crashed); g == nil {
		files, finishOutbound, err = outbound.Files(files)
	} else {
		files, finishOutbound, err = g.Files(files, outbound, stop)
	}

	if err != nil {
		finishInbound()
		return files, nil, err
	}

	return files, func() {
		finishOutbound()
		finishInbound()
	}, nil
}

// SharedUsage says what users send who agreed to the scope "usage".
const SharedUsage = "daily totals to the hub of each server: calls, errors, times, and estimated tokens, by version, by known application, and by " +
	"the tools that its publisher declared. They have no arguments, results, names of people, addresses, or ID of this machine"

// WaitingReports returns the reports that mcpm will send, including today's calls so far.
func WaitingReports(local store.Machine, s *store.Settings, now time.Time) ([]usage.Report, error) {
	h, err := local.Home()
	if err != nil {
		return []usage.Report{}, err
	}

	if !s.SharesUsage() || s.NoMetrics {
		return []usage.Report{}, nil
	}

	return usage.DirIn(h.Dir).Reports(now, now)
}
