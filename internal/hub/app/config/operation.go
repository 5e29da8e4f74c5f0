package config

import (
	"cmp"
	"net"
	"time"

	"github.com/spf13/pflag"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// maxShutdownDelay keeps a wrong unit, such as h for s, from delaying every restart.
const maxShutdownDelay = 10 * time.Minute

// Operation has the settings for upgrades and monitoring.
type Operation struct {
	Migrate       string        `koanf:"migrate"`
	ShutdownDelay time.Duration `koanf:"shutdown-delay"`
	MetricsAddr   string        `koanf:"metrics-addr"`
	OTLPEndpoint  string        `koanf:"otlp-endpoint"`
	SecretOutput  string        `koanf:"secret-output"`
}

func addOperationFlags(f *pflag.FlagSet) {
	f.String("migrate", "auto", "auto (update the schema of the database at startup), or off (leave it to mcphub admin migrate)")
	f.Duration("shutdown-delay", 0, "time for which a stopping hub keeps serving while /readyz fails, so that load balancers can remove it")
	f.String("metrics-addr", "", "address for /metrics instead of addr, such as :9090; it also serves /healthz and /readyz")
	f.String("secret-output", plainSecrets, "how new keys, tokens, and links are printed: plain, off, or encrypted for this public key of age")
	f.String("otlp-endpoint", "", "OpenTelemetry collector for traces, over HTTP, such as http://collector:4318 (default none)")
}

func (c *Config) checkOperation() error {
	o := c.Operation
	if o.Migrate != "auto" && o.Migrate != "off" {
		return core.Errorf(core.Invalid, "unknown migrate setting %q: use auto or off", o.Migrate)
	}

	if o.ShutdownDelay < 0 || o.ShutdownDelay > maxShutdownDelay {
		return core.Errorf(core.Invalid, "shutdown-delay must be between 0 and 10m, not %s", o.ShutdownDelay)
	}

	if o.OTLPEndpoint != "" && !IsHTTP(o.OTLPEndpoint) {
		return core.Errorf(core.Invalid, "otlp-endpoint %q is not an http or https URL", redact.Address(o.OTLPEndpoint)).WithHint("example: http://collector:4318")
	}

	if _, err := c.SecretOutput(); core.KindOf(err) == core.Invalid {
		return err
	}

	return cmp.Or(checkAddr("metrics-addr", o.MetricsAddr, ":9090"), c.checkTLS(), c.Backups.check(), c.Audit.check())
}

// checkAddr checks an optional address to listen on.
func checkAddr(setting, addr, example string) error {
	if _, _, err := net.SplitHostPort(addr); addr != "" && err != nil {
		return core.Errorf(core.Invalid, "%s %q is not HOST:PORT", setting, addr).WithHint("for example %s", example)
	}

	return nil
}
