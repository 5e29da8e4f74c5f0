// Command starter writes the starter catalog in the form that mcpm contains. Its argument is the file.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "starter:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return errors.New("usage: starter FILE")
	}

	entries, err := catalogs.Starter()
	if err != nil {
		return err
	}

	var archive bytes.Buffer
	if err := catalog.WriteStarter(&archive, entries); err != nil {
		return err
	}

	return os.WriteFile(args[0], archive.Bytes(), 0o644)
}
