package api

import (
	"strconv"
	"testing"
)

func TestDoorkeeper(t *testing.T) {
	t.Parallel()

	var d doorkeeper

	if !d.admits("/api/v1/search?q=first") {
		t.Error("a quiet hub does not cache a new search")
	}

	for i := range 100_000 {
		d.admits("/api/v1/search?q=" + strconv.Itoa(i))
	}

	if d.admits("/api/v1/search?q=weather") {
		t.Error("a busy hub caches a search that it got once")
	}

	if !d.admits("/api/v1/search?q=weather") {
		t.Error("a busy hub does not cache a repeated search")
	}
}
