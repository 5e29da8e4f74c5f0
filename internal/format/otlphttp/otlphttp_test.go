package otlphttp

import (
	"fmt"
	"strings"
	"testing"
)

const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

func read(endpoint string, variables ...string) (*Config, error) {
	return Read(func(name string) string {
		for _, v := range variables {
			if value, found := strings.CutPrefix(v, name+"="); found {
				return value
			}
		}

		return ""
	}, endpoint, "mcpm", "1.0.0")
}

func TestVariables(t *testing.T) {
	for variable, want := range map[string]string{
		"":                                    "[http://set/v1/traces http://set/v1/metrics]",
		prefix + "ENDPOINT=https://u:p@a/b/":  "[https://a/b/v1/traces https://a/b/v1/metrics]",
		prefix + "TRACES_ENDPOINT=http://t/x": "[http://t/x http://set/v1/metrics]",
		"OTEL_METRICS_EXPORTER=none":          "[http://set/v1/traces]",
		"OTEL_SDK_DISABLED=TRUE":              "<nil>",
		prefix + "PROTOCOL=grpc":              "mcpm cannot export with gRPC",
		prefix + "ENDPOINT=localhost:4318":    "the address of the collector must start with http:// or https://",
	} {
		c, err := read("http://set", variable)

		got := fmt.Sprint(err)
		if c != nil {
			got = fmt.Sprint(c.Addresses())
		}

		if got != want {
			t.Errorf("%s: got %s, want %s", variable, got, want)
		}
	}
}

func TestSampling(t *testing.T) {
	unsampled := Traceparent(strings.TrimSuffix(parent, "1") + "0")

	for sampler, want := range map[string]string{
		"": "true true false", "always_on": "true true true", "parentbased_always_off": "false true false", "traceidratio": "false false false",
	} {
		c, _ := read("http://set", "OTEL_TRACES_SAMPLER="+sampler, "OTEL_TRACES_SAMPLER_ARG=0")
		if got := fmt.Sprint(c.Child("").Sampled(), c.Child(parent).Sampled(), c.Child(unsampled).Sampled()); got != want {
			t.Errorf("%s: got %s, want %s", sampler, got, want)
		}
	}
}

func FuzzTraceparent(f *testing.F) {
	f.Add(parent)
	f.Add("01" + parent[2:] + "-more")
	f.Add(`00-"` + parent[4:])

	f.Fuzz(func(t *testing.T, text string) {
		if child := new(Config).Child(ParseTraceparent(text)); ParseTraceparent(string(child)) != child {
			t.Fatalf("%q has the invalid child %q", text, child)
		}
	})
}
