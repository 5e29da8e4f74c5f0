package transport_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/transport"
)

func TestCausesOfFailedStarts(t *testing.T) {
	for content, want := range map[string]string{
		"#!/usr/bin/env bun\n":                          "tasks needs bun, which is not on your PATH",
		"#!/usr/bin/env -S TZ=UTC deno run -A\n":        "tasks needs deno, which is not on your PATH",
		"#!/opt/nowhere/ruby -w\n":                      "tasks needs /opt/nowhere/ruby, which does not exist",
		"#!/bin/sh\r\necho\r\n":                         "its first line ends with a carriage return",
		"\xcf\xfa\xed\xfe" + strings.Repeat("\x00", 60): "it was built for macOS",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "tasks"), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}

		if _, _, _, err := run(t, &transport.Server{Command: filepath.Join(dir, "tasks"), Env: []string{"PATH=" + dir}}, ""); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: %v, want %s", content, err, want)
		}
	}
}
