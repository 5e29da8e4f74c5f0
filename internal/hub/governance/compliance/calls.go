package compliance

import (
	"context"
	"maps"
	"slices"
	"strconv"
)

// maxCallRows limits the lines that are kept in memory, since callers choose the names of tools.
const maxCallRows = 100_000

func (b *builder) calls(ctx context.Context, s *Section) error {
	s.ID = "calls"
	s.Title = "Calls at hosted endpoints"
	s.Method = "The calls of tools in the period, as runners and the hub logged them. Arguments and results are not logged."
	s.Controls = []Control{soc2("CC7.2", "monitoring"), iso("A.8.15", "logging")}

	lines := map[[6]string]int{}
	decisions := map[string]int{}
	total := 0

	for call, err := range b.Hosting.CallsSince(ctx, b.accountID, b.from) {
		if err != nil {
			return err
		}

		if !b.during(call.Time) {
			continue
		}

		line := [...]string{call.Endpoint, call.User, call.Application, call.Server, call.Tool, call.Decision}
		if lines[line] == 0 && len(lines) >= maxCallRows {
			line = [...]string{call.Endpoint, call.User, "", "", "(others)", call.Decision}
		}

		lines[line]++
		decisions[call.Decision]++
		total++
	}

	table := s.table("calls", "Calls", "Endpoint", "User", "Application", "Server", "Tool", "Decision", "Calls")
	for _, line := range slices.SortedFunc(maps.Keys(lines), func(a, b [6]string) int { return slices.Compare(a[:], b[:]) }) {
		table.add(append(line[:], strconv.Itoa(lines[line]))...)
	}

	s.count("calls", "Calls", total)
	s.count("denied", "Denied", decisions["denied"])
	s.count("failed", "Failed", decisions["failed"])
	s.noteMissingIf(true, "Calls on people's own machines are not included.")
	s.noteMissingIf(b.Now().Sub(b.from) > b.Hosting.KeepCalls, "The oldest calls of the period were already deleted.")

	return nil
}
