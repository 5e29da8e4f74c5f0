package main

import (
	"context"
	"fmt"
	"time"
)

// compareIdle prints the memory of mcpm's own processes while ten servers wait behind mcpm run.
func (p *project) compareIdle(ctx context.Context, wait time.Duration) error {
	programs := []string{p.mcpm}
	if p.other != "" {
		programs = []string{p.other, p.mcpm} // An earlier release may not read what a later one has stored.
	}

	fmt.Printf("%d servers behind mcpm run, %s after their lists of tools\n\n", len(working), wait)
	fmt.Print("| program | processes | PSS | PSS without files | RSS | PSS to the first | PSS of the servers |\n|---|---|---|---|---|---|---|\n")

	first := 0

	for _, program := range programs {
		own, servers, err := p.measureIdle(ctx, program, wait)
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}

		if first == 0 {
			first = own.pss
		}

		fmt.Printf("| %s | %d | %d MiB | %d MiB | %d MiB | %.2f | %d MiB |\n",
			program, own.processes, own.pss>>10, own.anonymous>>10, own.rss>>10, float64(own.pss)/float64(first), servers.pss>>10)
	}

	return nil
}

func (p *project) measureIdle(ctx context.Context, program string, wait time.Duration) (own, servers memory, err error) {
	var roots []int

	for _, name := range working {
		s, err := p.connect(ctx, program, "run", name)
		if err != nil {
			return own, servers, fmt.Errorf("%s: %w", name, err)
		}
		defer s.Close()

		_, err = s.ListTools(ctx, nil)
		if err != nil {
			return own, servers, fmt.Errorf("%s: %w", name, err)
		}

		roots = append(roots, s.cmd.Process.Pid)
	}

	time.Sleep(wait)

	for _, root := range roots {
		helpers, others, err := processesBelow(root)
		if err != nil {
			return own, servers, err
		}

		own.add(root)
		own.add(helpers...)
		servers.add(others...)
	}

	return own, servers, nil
}
