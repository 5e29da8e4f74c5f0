package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// memory is that of some processes, in KiB. PSS divides shared pages among processes.
type memory struct {
	processes           int
	rss, pss, anonymous int
}

func (m *memory) add(pids ...int) {
	for _, pid := range pids {
		m.processes++
		m.rss += field(pid, "smaps_rollup", "Rss:")
		m.pss += field(pid, "smaps_rollup", "Pss:")
		m.anonymous += field(pid, "smaps_rollup", "Pss_Anon:")
	}
}

// processesBelow divides the processes below mcpm into its own helpers and those of servers.
func processesBelow(root int) (helpers, servers []int, err error) {
	mcpm, err := os.Stat(fmt.Sprintf("/proc/%d/exe", root))
	if err != nil {
		return nil, nil, err
	}

	for _, pid := range descendants(root) {
		exe, err := os.Stat(fmt.Sprintf("/proc/%d/exe", pid))
		if errors.Is(err, fs.ErrPermission) {
			return nil, nil, fmt.Errorf("%w; only root can measure the helpers of a sandbox", err)
		}

		if err == nil && (os.SameFile(exe, mcpm) || isBubblewrap(pid)) {
			helpers = append(helpers, pid)
		} else {
			servers = append(servers, pid)
		}
	}

	return helpers, servers, nil
}

func isBubblewrap(pid int) bool {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	return string(name) == "bwrap\n"
}

// printMemory prints the memory of the gateway and of all processes below it.
func printMemory(gateway int) error {
	helpers, servers, err := processesBelow(gateway)
	if err != nil {
		return err
	}

	fmt.Print("\n| memory | processes | RSS | PSS |\n|---|---|---|---|\n")

	for _, group := range []struct {
		name string
		pids []int
	}{{"gateway", []int{gateway}}, {"sandboxes", helpers}, {"servers", servers}} {
		var used memory

		used.add(group.pids...)
		fmt.Printf("| %s | %d | %d MiB | %d MiB |\n", group.name, used.processes, used.rss>>10, used.pss>>10)
	}

	return nil
}

func descendants(root int) []int {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // The pattern is valid.
	children := map[int][]int{}

	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		parent := field(pid, "status", "PPid:")
		children[parent] = append(children[parent], pid)
	}

	all := children[root]
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i]]...)
	}

	return all
}

// field returns a number from a file of a process, or 0 if the process has ended.
func field(pid int, file, name string) int {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, _ := strings.Cut(string(text), "\n"+name)

	n := 0
	_, _ = fmt.Sscan(rest, &n)

	return n
}
