package spdx_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/manifest/spdx"
)

func TestCheck(t *testing.T) {
	tests := []struct {
		expr    string
		unknown []string
		err     string
	}{
		{expr: "MIT"},
		{expr: "apache-2.0"},
		{expr: "GPL-2.0+ WITH Classpath-exception-2.0"},
		{expr: "(MIT OR Apache-2.0) AND BSD-3-Clause"},
		{expr: "LicenseRef-acme-1"},
		{expr: "DocumentRef-x:LicenseRef-acme"},
		{expr: "MIT AND Acme-1.0", unknown: []string{"Acme-1.0"}},
		{expr: "", err: "a license is missing at the end"},
		{expr: "MIT OR", err: "a license is missing at the end"},
		{expr: "OR MIT", err: `"OR" is not a license identifier`},
		{expr: "MIT Apache-2.0", err: `unexpected "Apache-2.0" after "MIT"; join licenses with AND or OR`},
		{expr: "(MIT", err: "a closing ) is missing"},
		{expr: "MIT/Apache-2.0", err: `unexpected "/" in a license expression`},
		{expr: "MIT WITH", err: "an exception is missing after WITH"},
		{expr: strings.Repeat("(", 1000) + "MIT", err: "parentheses nest deeper than 16"},
	}
	for _, tt := range tests {
		unknown, err := spdx.Check(tt.expr)
		if (err == nil) != (tt.err == "") || (err != nil && err.Error() != tt.err) || !slices.Equal(unknown, tt.unknown) {
			t.Errorf("%.40q: %v, %v", tt.expr, unknown, err)
		}
	}

	for written, want := range map[string]string{
		"(mit  or apache-2.0)": "(MIT OR Apache-2.0)", "The MIT License": "MIT",
		"Apache License, Version 2.0": "Apache-2.0", " bsd 3-clause\n": "BSD-3-Clause", "see terms.txt": "see terms.txt", "": "",
	} {
		if got := spdx.Canonical(written); got != want {
			t.Errorf("%q: %q, want %q", written, got, want)
		}
	}

	if spdx.Canonical("mit") != "MIT" || spdx.Canonical("none") != "none" {
		t.Error("Nearest")
	}
}
