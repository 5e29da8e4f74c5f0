package main

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

func TestNameRegistries(t *testing.T) {
	host := strings.TrimPrefix(model.RegistryURLPyPI, "https://") + ":443"
	all := []findings.Finding{{Host: host, Message: "It tried to reach " + host + "."}, {Host: "example.com:443"}}

	nameRegistries(all)

	if all[0].Host != "" || all[0].Message != "It tried to reach PyPI." || all[1].Host != "example.com:443" {
		t.Errorf("got %+v", all)
	}
}

func TestScansHaveNoHostsOfRegistries(t *testing.T) {
	entries, err := catalogs.Starter()
	if err != nil {
		t.Fatal(err)
	}

	scans, err := catalogs.StarterScans(entries)
	if err != nil {
		t.Fatal(err)
	}

	for server, s := range scans {
		for address, name := range registries {
			if strings.Contains(string(core.JSON(s)), strings.TrimPrefix(address, "https://")) {
				t.Errorf("the scan of %s has the host of %s", server, name)
			}
		}
	}
}
