// Package otlphttp sends spans and metrics to an OpenTelemetry collector, for both programs. It writes OTLP/HTTP with JSON itself,
// because the SDK would add 8 MB to each.
package otlphttp

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

const prefix = "OTEL_EXPORTER_OTLP_"

// Config says what is exported where.
type Config struct {
	Traces, Metrics *Destination // A signal that is off has no destination.
	Delta           bool         // Metrics count from the previous export.

	program      string
	resource     map[string]string
	ratio        float64 // ratio is the share of traces that is sampled.
	followParent bool
}

// Destination is where one signal goes.
type Destination struct {
	Every time.Duration // Every is the time between two exports.

	url     string
	headers map[string]string
	gzip    bool
	client  *http.Client
}

type environment func(string) string

// Read reads the standard variables of OpenTelemetry. endpoint applies if they name none. It returns nil if nothing is exported.
func Read(getenv func(string) string, endpoint, program, version string) (c *Config, err error) {
	env := environment(func(name string) string { return input.Pasted(getenv(name)) })
	if strings.EqualFold(env("OTEL_SDK_DISABLED"), "true") {
		return nil, nil
	}

	c = &Config{program: program, Delta: slices.Contains([]string{"delta", "lowmemory"}, strings.ToLower(env(prefix+"METRICS_TEMPORALITY_PREFERENCE")))}
	if c.Traces, err = env.destination("TRACES", endpoint, millis(env("OTEL_BSP_SCHEDULE_DELAY"), 5*time.Second)); err != nil {
		return nil, err
	}

	if c.Metrics, err = env.destination("METRICS", endpoint, millis(env("OTEL_METRIC_EXPORT_INTERVAL"), time.Minute)); err != nil {
		return nil, err
	}

	if c.Traces == nil && c.Metrics == nil {
		return nil, nil
	}

	c.resource = pairs(env("OTEL_RESOURCE_ATTRIBUTES"))
	c.resource["service.name"] = cmp.Or(env("OTEL_SERVICE_NAME"), c.resource["service.name"], program)
	c.resource["service.version"] = cmp.Or(c.resource["service.version"], version)
	c.resource["service.instance.id"] = cmp.Or(c.resource["service.instance.id"], core.NewID()) // The ID distinguishes processes that run at the same time.
	c.ratio, c.followParent = env.sampler()

	return c, nil
}

// Addresses returns where the signals go, without the parts that can hold a secret.
func (c *Config) Addresses() (addresses []string) {
	for _, d := range []*Destination{c.Traces, c.Metrics} {
		if d != nil {
			addresses = append(addresses, d.String())
		}
	}

	return addresses
}

// String returns the address without the parts that can hold a secret.
func (d *Destination) String() string {
	u, _ := url.Parse(d.url) // Read has validated the URL.
	return redact.Address(u.Scheme + "://" + u.Host + u.Path)
}

func (env environment) destination(signal, endpoint string, every time.Duration) (*Destination, error) {
	option := func(name string) string { return cmp.Or(env(prefix+signal+"_"+name), env(prefix+name)) }

	address := env(prefix + signal + "_ENDPOINT")
	if base := cmp.Or(env(prefix+"ENDPOINT"), endpoint); address == "" && base != "" {
		address = strings.TrimRight(base, "/") + "/v1/" + strings.ToLower(signal)
	}

	if exporters := env("OTEL_" + signal + "_EXPORTER"); address == "" || (exporters != "" && !strings.Contains(exporters, "otlp")) {
		return nil, nil
	}

	if option("PROTOCOL") == "grpc" {
		return nil, core.Errorf(core.Invalid, "mcpm cannot export with gRPC").
			WithHint("set %sPROTOCOL=http/json, and use the collector's port for HTTP, usually 4318", prefix)
	}

	if u, err := url.Parse(address); err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, core.Errorf(core.Invalid, "the address of the collector must start with http:// or https://").
			WithHint("set %sENDPOINT=http://localhost:4318", prefix)
	}

	secure, err := tlsConfig(option("CERTIFICATE"), option("CLIENT_CERTIFICATE"), option("CLIENT_KEY"))
	if err != nil {
		return nil, core.Errorf(core.Invalid, "cannot read a certificate for the collector: %v", err).WithHint("check %sCERTIFICATE and %[1]sCLIENT_*", prefix)
	}

	return &Destination{
		url: address, headers: pairs(option("HEADERS")), gzip: option("COMPRESSION") == "gzip", Every: every,
		client: &http.Client{
			Timeout: millis(option("TIMEOUT"), 10*time.Second),
			Transport: &http.Transport{
				Proxy:           http.ProxyFromEnvironment,
				TLSClientConfig: secure,
				IdleConnTimeout: time.Minute,
			},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // A redirect could send the keys in the headers to another host.
		},
	}, nil
}

func tlsConfig(authority, certificate, key string) (*tls.Config, error) {
	c := &tls.Config{}

	if authority != "" {
		data, err := os.ReadFile(authority)
		if err == nil {
			data, err = input.Text(data)
		}

		if err != nil {
			return nil, err
		}

		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(data) {
			return nil, core.Errorf(core.Invalid, "%s has no certificate in the PEM format", authority)
		}
	}

	if certificate == "" {
		return c, nil
	}

	pair, err := tls.LoadX509KeyPair(certificate, key)
	if err != nil {
		return nil, err
	}

	c.Certificates = []tls.Certificate{pair}

	return c, nil
}

// millis returns the default for an invalid value, as the specification demands.
func millis(text string, standard time.Duration) time.Duration {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return standard
	}

	if n <= 0 {
		return standard
	}

	return time.Duration(n) * time.Millisecond
}

func (env environment) sampler() (ratio float64, followParent bool) {
	name, followParent := strings.CutPrefix(strings.ToLower(env("OTEL_TRACES_SAMPLER")), "parentbased_")

	switch name {
	case "always_on":
		return 1, followParent
	case "always_off":
		return 0, followParent
	case "traceidratio":
		if ratio, err := strconv.ParseFloat(env("OTEL_TRACES_SAMPLER_ARG"), 64); err == nil && ratio >= 0 && ratio <= 1 {
			return ratio, followParent
		}

		return 1, followParent
	}

	return 1, true
}

// pairs reads a list such as "a=1,b=x%20y".
func pairs(list string) map[string]string {
	out := map[string]string{}

	for pair := range strings.SplitSeq(list, ",") {
		key, value, found := strings.Cut(pair, "=")
		if decoded, err := url.PathUnescape(strings.TrimSpace(value)); err == nil && found && strings.TrimSpace(key) != "" {
			out[strings.TrimSpace(key)] = decoded
		}
	}

	return out
}
