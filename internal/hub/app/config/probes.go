package config

import (
	"time"

	"github.com/spf13/pflag"
)

// Probes has the settings for the health of servers.
type Probes struct {
	Scope        string        `koanf:"probes"`
	Hosts        []string      `koanf:"probe-hosts"`
	Interval     time.Duration `koanf:"probe-interval"`
	Timeout      time.Duration `koanf:"probe-timeout"`
	HostRate     int           `koanf:"probe-host-rate"`
	NetworkCheck string        `koanf:"probe-network-check"`
}

func addProbeFlags(f *pflag.FlagSet) {
	f.String("probes", "used", "which remote servers are probed: used (published here or installed from here), all, or off")
	f.StringSlice("probe-hosts", nil, "probe only these host names, such as *.example.com; an offline hub also calls webhooks there (default all, or none when offline)")
	f.Duration("probe-interval", 5*time.Minute, "time between two probes of a server")
	f.Duration("probe-timeout", 10*time.Second, "time for a server to answer each request of a probe")
	f.Int("probe-host-rate", 60, "probes per minute at one host")
	f.String("probe-network-check", "", "URL that answers whenever this hub has a network (default: the hosts of other probed servers)")
}
