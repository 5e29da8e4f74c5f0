// Command sentences trains the model of internal/engine/scan/text/intent. Run it in the root of the repository after you have changed the
// examples:
//
//	go run ./tools/sentences
//
// The examples are model-labelled. The descriptions of the real servers in bench/search/corpus.jsonl count as harmless.
package main

import (
	"fmt"
	"os"
)

const weightsFile = "internal/engine/scan/text/intent/weights.txt"

func main() {
	all, err := readExamples(os.DirFS("."))
	if err == nil {
		err = os.WriteFile(weightsFile, format(train(all)), 0o644) //nolint:gosec // Source files are readable by all.
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "sentences:", err)
		os.Exit(1)
	}
}
