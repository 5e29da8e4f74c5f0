package alerts

import (
	"cmp"
	"slices"
)

// severity orders the kinds of alerts. The others are news that is neither good nor bad, and have 0.
var severity = map[string]int{
	Exposed: 8, Quarantined: 7, Advisory: 6, RiskyChange: 5, Outage: 4, Errors: 3,
	FailedJobs: 2, Undelivered: 2, KeyExpires: 2, Expires: 2, Leaver: 2, Provisioning: 2, Restored: 2,
	Status: 1, Notice: 1,
	NewVersion: -1, Released: -1, Recovered: -1, Test: -1,
}

var opposite = map[string]string{Outage: Recovered, Recovered: Outage, Quarantined: Released, Released: Quarantined}

// outdated reports whether a later item says the opposite about the same server.
func outdated(a Alert, items []Item) bool {
	if opposite[a.Kind] == "" {
		return false
	}

	return slices.ContainsFunc(items, func(other Item) bool {
		return other.Alert.Kind == opposite[a.Kind] && other.Alert.ServerID == a.ServerID && other.Alert.At.After(a.At)
	})
}

// worstFirst keeps the order of items that are equally bad.
func worstFirst(items []Item) []Item {
	return slices.SortedStableFunc(slices.Values(items), func(a, b Item) int {
		return cmp.Compare(severity[b.Alert.Kind], severity[a.Alert.Kind])
	})
}

// Lead splits a group of the inbox into the item that stands for it, and the others. That is the worst unread news that still
// holds, or else the first item.
func Lead(group []Item) (lead Item, others []Item) {
	lead = group[0]

	for _, item := range worstFirst(group) {
		if !item.Read && !outdated(item.Alert, group) {
			lead = item
			break
		}
	}

	return lead, slices.DeleteFunc(slices.Clone(group), func(item Item) bool { return item.Alert.ID == lead.Alert.ID })
}
