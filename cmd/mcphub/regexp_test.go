package main

import (
	"testing"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

func TestRegularExpressionsCompile(t *testing.T) {
	t.Parallel()

	if lazyregexp.CompileAll() == 0 {
		t.Error("the program declares no expressions")
	}
}
