// Command mcpm is the package manager for MCP servers.
package main

import (
	"os"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/mcpm/cli"
)

func main() {
	sandbox.Init() // Init does not return if the program was started as a step of a sandbox.
	skillserver.Init()
	os.Exit(cli.Run(os.Args[1:]))
}
