package uptime

import (
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/format/wire"
)

// RecentHours is how many hours have figures of their own, including the current one.
const RecentHours = 24

// hour is its start in Unix seconds, and the milliseconds in which a server worked and failed. It is an array because each probe
// writes all hours.
type hour [3]int64

// hours are sorted by their start.
type hours []hour

func oldestHour(now time.Time) time.Time {
	return now.Truncate(time.Hour).Add((1 - RecentHours) * time.Hour)
}

// span adds a time in which a server worked or failed, and forgets the hours that are no longer recent at its end.
func (all *hours) span(from, to time.Time, working bool) {
	position := 2
	if working {
		position = 1
	}

	oldest := oldestHour(to)
	*all = slices.DeleteFunc(*all, func(h hour) bool { return h[0] < oldest.Unix() })

	if from.Before(oldest) {
		from = oldest
	}

	for from.Before(to) {
		start := from.Truncate(time.Hour)

		end := start.Add(time.Hour)
		if to.Before(end) {
			end = to
		}

		i, found := slices.BinarySearchFunc(*all, start.Unix(), func(h hour, start int64) int { return int(h[0] - start) })
		if !found {
			*all = slices.Insert(*all, i, hour{start.Unix()})
		}

		(*all)[i][position] += end.Sub(from).Milliseconds()
		from = end
	}
}

func (all hours) wire(now time.Time) (out []wire.HealthHour) {
	for _, h := range all {
		if start := time.Unix(h[0], 0).UTC(); !start.Before(oldestHour(now)) {
			out = append(out, wire.HealthHour{Start: start, UpSeconds: h[1] / 1000, DownSeconds: (h[2] + 999) / 1000})
		}
	}

	return out
}
