package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSpellings(t *testing.T) {
	data := t.TempDir()
	if err := os.WriteFile(filepath.Join(data, "mcphub.yaml"), []byte("playground: false\nstarter: off\nsearch: |\n  bleve:\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for name, value := range map[string]string{
		"MCPHUB_DATA": data + "\n", "MCPHUB_DATABASE": " postgres://db/hub \r\n", "MCPHUB_OFFLINE": "Yes\n", "MCPHUB_PROBES": "false", "MCPHUB_HUB_NAME": "No",
		"MCPHUB_MAX_BUNDLE": "3.3554432e+07", "MCPHUB_RATE_LIMIT": "7\n", "MCPHUB_CDN_PURGE": "", "MCPHUB_PROBE_HOSTS": "a.example, b.example\n",
		"AWS_SECRET_ACCESS_KEY": "key\n",
	} {
		t.Setenv(name, value)
	}

	c, err := Parse()
	if err != nil {
		t.Fatal(err)
	}

	for name, ok := range map[string]bool{
		"database": c.Database == "postgres://db/hub", "search": c.Search == "bleve:", "offline": c.Offline, "starter": !c.Starter,
		"probes": c.Probes.Scope == "off", "playground": c.Playground == "off", "hub-name": c.Accounts.HubName == "No",
		"max-bundle": c.MaxBundle == 32<<20, "rate-limit": c.RateLimit == 7, "cdn-purge": len(c.Edge.Purge) == 0,
		"probe-hosts": slices.Equal(c.Probes.Hosts, []string{"a.example", "b.example"}), "AWS_SECRET_ACCESS_KEY": os.Getenv("AWS_SECRET_ACCESS_KEY") == "key",
	} {
		if !ok {
			t.Errorf("%s was not read as it was meant", name)
		}
	}
}
