package skillserver

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const serveArgument = "__serve-skills"

var initCalled bool

// Init serves skills and exits if the program was started with Command. Call it at the start of main, after sandbox.Init.
func Init() {
	initCalled = true

	if len(os.Args) != 3 || os.Args[1] != serveArgument {
		return
	}

	err := serve(os.Args[2])
	if err == nil {
		os.Exit(0)
	}

	fmt.Fprintln(os.Stderr, "error:", err)

	if e, ok := errors.AsType[*core.Error](err); ok {
		for _, issue := range e.Issues {
			fmt.Fprintln(os.Stderr, issue.Message)
		}
	}

	os.Exit(1)
}

// Command returns the command that serves the skills of an unpacked bundle on stdin and stdout.
func Command(bundle string) (program string, args []string, err error) {
	if !initCalled {
		return "", nil, errors.New("this program cannot serve skills, because it does not call skillserver.Init")
	}

	program, err = os.Executable()

	return program, []string{serveArgument, bundle}, err
}

func serve(bundle string) error {
	root, err := os.OpenRoot(bundle)
	if err != nil {
		return err
	}
	defer root.Close()

	files, err := Files(root.FS())
	if err != nil {
		return err
	}

	folder, err := Read(root.FS(), files)
	if err != nil {
		return err
	}

	return folder.Server().Run(context.Background(), &mcp.StdioTransport{})
}
