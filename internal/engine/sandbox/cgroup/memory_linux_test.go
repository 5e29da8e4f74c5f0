package cgroup

import (
	"os"
	"slices"
	"testing"
)

func TestCensusMakesNoGarbage(t *testing.T) {
	var census Census

	pids := census.Processes()
	if slices.Contains(pids, os.Getpid()) || !slices.Contains(pids, os.Getppid()) {
		t.Errorf("the processes are %v, want the parent without this one", pids)
	}

	own := []int{os.Getpid(), -1}
	if used := census.UsedMemory(own); used < 100<<10 {
		t.Errorf("this process uses %d bytes", used)
	}

	if n := testing.AllocsPerRun(20, func() { census.Processes(); census.UsedMemory(own) }); n > 0 {
		t.Errorf("a census allocates %v times", n)
	}
}
