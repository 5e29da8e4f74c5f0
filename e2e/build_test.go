package e2e

import (
	"context"
	"os"
	"sync"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// binDir is an empty directory until bin is called.
var binDir string

// bin returns the directory with the programs and the test servers. The first test that needs them builds them, because Go's
// test cache would not see their source from TestMain.
var bin = sync.OnceValue(func() string {
	if err := build(context.Background()); err != nil {
		panic(err)
	}

	return binDir
})

// build builds the programs. With MCPHUB_TEST_COVER, they record their coverage in GOCOVERDIR.
func build(ctx context.Context) error {
	// Scripts and servers read these files themselves.
	if err := testenv.Watch("testdata"); err != nil {
		return err
	}

	var variables []string
	if os.Getenv("MCPHUB_TEST_COVER") != "" {
		variables = []string{"GOFLAGS=" + os.Getenv("GOFLAGS") + " -cover -coverpkg=../cmd/...,../internal/..."}
	}

	if err := testenv.Build(ctx, binDir, variables, "../cmd/mcphub", "../cmd/mcpm"); err != nil {
		return err
	}

	return testenv.Build(ctx, binDir, nil, "./testdata/weather", "./testdata/nosy", "./testdata/hostile", "./testdata/remote", "./testdata/hostapp")
}
