package core

import (
	"fmt"
	"math"
	"time"
)

// Quality is the quality score of a server and its parts. docs/use/search.md explains how it is calculated; keep both in sync.
type Quality struct {
	Total int // Total is the average of the known parts, 0 to 100.
	Parts []QualityPart
}

// QualityPart is one part of the score: documentation, maintenance, popularity, conformance or security.
type QualityPart struct {
	Name     string
	Known    bool // If Known is false, no data exists, and Points has no meaning.
	Points   int  // Points is 0 to 100.
	Evidence []Evidence
}

// Evidence is one fact and the points it adds.
type Evidence struct {
	Fact   string
	Points int
	Of     int // Of is the maximum.
}

// fullInstalls is the number of installs that gives all points.
const fullInstalls = 10_000

const day = 24 * time.Hour

// Assess returns the quality score of a server. recent has its installs of the last 60 days.
func Assess(s *Server, latest *Version, versions []*Version, recent []DayCount, now time.Time) Quality {
	parts := []QualityPart{documentation(s, latest), maintenance(s, versions, now), popularity(s, recent, now), conformance(s, latest), security(s)}
	q := Quality{Parts: parts}
	known := 0

	for i, p := range parts {
		for _, e := range p.Evidence {
			parts[i].Points += e.Points
		}

		if p.Known {
			known++
			q.Total += parts[i].Points
		}
	}

	if known > 0 {
		q.Total = int(math.Round(float64(q.Total) / float64(known)))
	}

	return q
}

// fact returns evidence that gives all of its points or none.
func fact(points int, ok bool, yes, no string) Evidence {
	if ok {
		return Evidence{yes, points, points}
	}

	return Evidence{no, 0, points}
}

// documentation explains the metadata score, see Server.Described.
func documentation(s *Server, v *Version) QualityPart {
	out := QualityPart{Name: "documentation", Known: true, Evidence: []Evidence{
		fact(10, s.Title != "", "Title", "No title"),
		fact(15, len(s.Description) >= 30, "Description", "No description of at least 30 characters"),
		fact(15, s.Repository != "", "Source repository", "No source repository"),
		fact(15, s.License != "", "License", "No license"),
		fact(5, s.Homepage != "", "Homepage", "No homepage"),
		fact(5, len(s.Keywords)+len(s.Categories) > 0, "Keywords or categories", "No keywords or categories"),
		fact(20, v.Facts.Capabilities() > 0, "Tools, resources or prompts listed", "No tools, resources or prompts listed"),
		fact(10, len(v.Facts.PackageTypes) > 0, "Installable package or remote URL", "No package or remote URL"),
		fact(5, v.Readme != "", "Readme", "No readme"),
	}}
	if s.Latest.State == Deprecated {
		sum := 0
		for _, e := range out.Evidence {
			sum += e.Points
		}

		out.Evidence = append(out.Evidence, Evidence{Fact: "Deprecated: half the points", Points: sum/2 - sum})
	}

	return out
}

func maintenance(s *Server, versions []*Version, now time.Time) QualityPart {
	if s.Latest.State == Deprecated {
		return QualityPart{Name: "maintenance", Known: true, Evidence: []Evidence{{"Deprecated by its publisher", 0, 100}}}
	}

	var last, first time.Time

	thisYear := 0

	for _, v := range versions {
		if !v.PublicationKnown() {
			continue
		}

		if v.PublishedAt.After(last) {
			last = v.PublishedAt
		}

		if first.IsZero() || v.PublishedAt.Before(first) {
			first = v.PublishedAt
		}

		if now.Sub(v.PublishedAt) < 365*day {
			thisYear++
		}
	}

	if last.IsZero() {
		return QualityPart{Name: "maintenance", Evidence: []Evidence{{Fact: "Release date unknown"}}}
	}

	since := int(now.Sub(last) / day)
	age := int(now.Sub(first) / day)
	fresh := 50

	for _, limit := range []int{30, 90, 180, 365, 730} {
		if since > limit {
			fresh -= 10
		}
	}

	return QualityPart{Name: "maintenance", Known: true, Evidence: []Evidence{
		{fmt.Sprintf("Last release %s ago", Plural(since, "day")), fresh, 50},
		{fmt.Sprintf("%s in the last year", Plural(thisYear, "release")), min(20, 5*thisYear), 20},
		{fmt.Sprintf("First release %s ago", Plural(age, "day")), min(10, age/36), 10},
		fact(20, s.Repository != "", "Source repository", "No source repository"),
	}}
}

func popularity(s *Server, recent []DayCount, now time.Time) QualityPart {
	if s.Installs == 0 {
		return QualityPart{Name: "popularity", Evidence: []Evidence{{Fact: "No installs reported"}}}
	}

	var month, before int64

	for _, d := range recent {
		if now.Sub(d.Day) < 30*day {
			month += d.Count
		} else {
			before += d.Count
		}
	}

	trend := fmt.Sprintf("%s in the last 30 days, %s in the 30 days before", Plural(month, "install"), Thousands(before))
	points := min(80, int(math.Round(80*math.Log10(1+float64(s.Installs))/math.Log10(1+fullInstalls))))

	return QualityPart{Name: "popularity", Known: true, Evidence: []Evidence{
		{Plural(int(s.Installs), "install") + " from this hub", points, 80},
		fact(20, month > before, trend, trend),
	}}
}

func conformance(s *Server, v *Version) QualityPart {
	schemas := 0
	tools := 0

	for _, c := range v.Capabilities {
		if c.Type == Tool {
			tools++

			if len(c.Schema) > 0 {
				schemas++
			}
		}
	}

	_, badVersion := ParseVersion(v.Version)
	_, badName := ParseName(string(s.Name))

	out := QualityPart{Name: "conformance", Known: true, Evidence: []Evidence{
		fact(40, true, "Valid manifest", ""),
		fact(20, badVersion == nil, "Version follows SemVer 2.0.0", "Version does not follow SemVer 2.0.0"),
		fact(20, badName == nil, "Name follows this hub's rules", "Name does not follow this hub's rules"),
		{Fact: "No tools listed", Of: 20},
	}}
	if tools > 0 {
		out.Evidence[3] = Evidence{fmt.Sprintf("%d of %s have an input schema", schemas, Plural(tools, "tool")), 20 * schemas / tools, 20}
	}

	return out
}

func security(s *Server) QualityPart {
	if !s.Security.Known {
		return QualityPart{Name: "security", Evidence: []Evidence{{Fact: s.Security.Shown().Title}}}
	}

	return QualityPart{Name: "security", Known: true, Evidence: []Evidence{{"Security score", s.Security.Points, 100}}}
}
