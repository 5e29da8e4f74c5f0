package inventory

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// unseenFor is how long a missing project is reported. A hub forgets its servers sooner, so it never takes them for removed.
const unseenFor = 120 * 24 * time.Hour

// sighting has the servers that a project had when it was last read.
type sighting struct {
	Servers []string  `json:"servers"`
	Missing time.Time `json:"missing,omitzero"` // Missing is when the project was first not found.
}

// sightings has the directory of a project as key.
type sightings map[string]sighting

func sightingsFile(h store.Home) string { return h.Path("managed", "projects-seen.json") }

func readSightings(h store.Home) sightings {
	all := sightings{}
	if store.ReadJSON(sightingsFile(h), &all) != nil {
		return sightings{}
	}

	return all
}

// note records that a project was read. Its key is there even without servers.
func (all sightings) note(p store.Project, servers []string) {
	all[p.Dir] = sighting{Servers: sorted(servers)}
}

func lacksLockfile(p store.Project) bool {
	_, err := os.Stat(p.Lock())
	return errors.Is(err, fs.ErrNotExist)
}

// withoutLockfile returns the earlier projects whose directory can be read and has lost its lockfile. An empty directory does not
// count, because it may be the mount point of a missing disk.
func (all sightings) withoutLockfile(current []store.Project) (projects []store.Project) {
	for _, dir := range slices.Sorted(maps.Keys(all)) {
		p := store.Project{Dir: dir}
		if slices.ContainsFunc(current, func(other store.Project) bool { return other.Dir == dir }) || !lacksLockfile(p) {
			continue
		}

		entries, err := os.ReadDir(dir)
		if err == nil && len(entries) > 0 {
			projects = append(projects, p)
		}
	}

	return projects
}

// unseen returns the servers of the projects that cannot be found, and stores what each project had.
func (c *collector) unseen(before, seen sightings) (labels []string) {
	for dir, last := range before {
		_, found := seen[dir]
		if found || !c.Home.Knows(store.Project{Dir: dir}) { // mcpm has followed a project that it no longer knows to another place.
			continue
		}

		if last.Missing.IsZero() {
			last.Missing = c.Now().UTC()
		}

		if c.Now().Sub(last.Missing) < unseenFor {
			seen[dir] = last
			labels = append(labels, last.Servers...)
		}
	}

	maps.DeleteFunc(seen, func(_ string, s sighting) bool { return len(s.Servers) == 0 })

	if !reflect.DeepEqual(before, seen) && store.WriteJSON(sightingsFile(c.Home), seen, 0o600) != nil {
		c.gap("the servers of projects cannot be remembered")
	}

	labels, more := core.First(sorted(labels), wire.MaxInventoryServers)
	if more > 0 {
		c.gap("%d more servers of missing projects did not fit", more)
	}

	if len(labels) > 0 {
		c.gap(wire.GapOfProject)
	}

	return labels
}
