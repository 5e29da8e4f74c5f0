package config

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/spf13/pflag"
)

// Hosting has the settings for hosted endpoints.
type Hosting struct {
	Key       string   `koanf:"hosting-key" secret:"true"`
	RunnerKey string   `koanf:"runner-key" secret:"true"`
	Networks  []string `koanf:"hosting-networks"`
	Limits    []string `koanf:"hosting-limits"`
}

const (
	minKey        = 32
	defaultLimits = "calls=1200,endpoint-calls=60000,servers=32,members=200,endpoints=8,memory=1GiB,files=1GiB,idle=10m"
)

func addHostingFlags(f *pflag.FlagSet) {
	f.String("hosting-key", "", "turns on hosted endpoints, and encrypts the secrets and files of their members; NEW,OLD replaces it")
	f.String("runner-key", "", "key with which runners on other machines register (default: the hub starts its own runner)")
	f.StringSlice("hosting-networks", nil, "private addresses that hosted servers may reach, such as 10.1.2.0/24 or 10.1.2.3:5432")
	f.StringSlice("hosting-limits", nil, "changes some of "+strings.ReplaceAll(defaultLimits, ",", ", "))
}

// Keys returns the current key, and then earlier ones.
func (h Hosting) Keys() []string { return strings.Fields(strings.ReplaceAll(h.Key, ",", " ")) }

func (c *Config) checkHosting() error {
	h := c.Hosting
	keys := h.Keys()

	switch {
	case len(keys) == 0 && h.RunnerKey != "":
		return core.Errorf(core.Invalid, "runner-key has no effect without hosting-key")
	case len(keys) == 0:
		return nil
	case len(keys[0]) < minKey || (h.RunnerKey != "" && len(h.RunnerKey) < minKey):
		return core.Errorf(core.Invalid, "hosting-key and runner-key need at least %d characters", minKey).WithHint("make one: openssl rand -hex 32")
	case slices.Contains(keys, h.RunnerKey):
		return core.Errorf(core.Invalid, "runner-key must differ from hosting-key, which runners must not know")
	case h.RunnerKey == "" && c.Role != "all":
		return core.Errorf(core.Invalid, "a hub with the role %s cannot start its own runner", c.Role).WithHint("set runner-key, and start mcpm runner")
	}

	if _, err := h.ParseLimits(); err != nil {
		return err
	}

	return hosted.Networks(h.Networks).Check()
}

// ParseLimits returns the default limits with the operator's changes.
func (h Hosting) ParseLimits() (limits hosted.Limits, _ error) {
	for _, text := range append(strings.Split(defaultLimits, ","), h.Limits...) {
		if !setLimit(&limits, text) {
			return limits, core.Errorf(core.Invalid, "hosting-limits: %q is not a known limit with a value above 0", text).WithHint("the defaults are %s", defaultLimits)
		}
	}

	return limits, nil
}

func setLimit(l *hosted.Limits, text string) (valid bool) {
	name, value, _ := strings.Cut(strings.TrimSpace(text), "=")
	counts := map[string]*int{"calls": &l.Calls, "endpoint-calls": &l.EndpointCalls, "servers": &l.Servers, "members": &l.Members, "endpoints": &l.Endpoints}
	sizes := map[string]*int64{"memory": &l.Memory, "files": &l.Files}

	var err error

	switch {
	case counts[name] != nil:
		*counts[name], err = strconv.Atoi(value)
		return err == nil && *counts[name] > 0
	case sizes[name] != nil:
		*sizes[name], err = ParseSize(value)
		return err == nil && *sizes[name] > 0
	case name == "idle":
		l.Idle, err = time.ParseDuration(value)
		return err == nil && l.Idle > 0
	}

	return false
}
