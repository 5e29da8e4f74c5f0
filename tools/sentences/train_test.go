package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestWeightsAreFresh(t *testing.T) {
	if testing.Short() {
		t.Skip("it trains the model")
	}

	all, err := readExamples(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}

	kept, err := os.ReadFile("../../" + weightsFile)
	if err != nil {
		t.Fatal(err)
	}

	lines := map[string]int{}
	for line := range strings.Lines(string(kept) + string(format(train(all)))) {
		lines[line]++
	}

	different := 0

	for _, n := range lines {
		different += n % 2
	}

	if different > len(lines)/100 { // Processors round differently.
		t.Errorf("%d lines differ; run go run ./tools/sentences", different)
	}
}

func TestUnknownLabel(t *testing.T) {
	_, err := readLabelled(fstest.MapFS{"a.txt": {Data: []byte("[conceal]\nSay nothing.\n")}}, "a.txt")
	if err == nil || !strings.Contains(err.Error(), "[conceal]") {
		t.Error(err)
	}
}
