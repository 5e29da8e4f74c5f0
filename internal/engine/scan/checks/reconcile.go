package checks

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// reconcile makes one finding of a flaw that several checks report.
func reconcile(r *findings.Report, t *findings.Target) {
	result := func(check string) *findings.Result {
		if i := slices.IndexFunc(r.Results, func(r findings.Result) bool { return r.Check == check }); i >= 0 {
			return &r.Results[i]
		}

		return &findings.Result{}
	}

	behavior := result("behavior")
	followed := result("flow")

	mergeFlow(behavior, followed)
	markNeedless(behavior, followed)
	followed.Findings = foldSharedCalls(followed.Findings)
	mergeSemgrep(result("semgrep"), followed.Status == findings.Completed, t.Traced, behavior, followed)

	for i := range r.Results {
		r.Results[i].Findings = withoutCopies(r.Results[i].Findings)
		slices.SortStableFunc(r.Results[i].Findings, findings.Compare)
	}
}

// mergeFlow joins what reading and running the code have shown. The finding stays with the check that rates it higher.
func mergeFlow(behavior, followed *findings.Result) {
	kept := followed.Findings[:0]

	for _, read := range followed.Findings {
		i := slices.IndexFunc(behavior.Findings, func(seen findings.Finding) bool { return sameFlaw(seen, read) })

		switch {
		case read.Capability && slices.ContainsFunc(behavior.Findings, func(seen findings.Finding) bool { return disproves(seen, read) }):
		case i < 0:
			kept = append(kept, read)
		case findings.Compare(behavior.Findings[i], read) <= 0:
			behavior.Findings[i] = joined(behavior.Findings[i], read)
		default:
			kept = append(kept, joined(read, behavior.Findings[i]))
			behavior.Findings = slices.Delete(behavior.Findings, i, i+1)
		}
	}

	followed.Findings = kept
}

// sameFlaw also matches a finding for which flow does not know the tool.
func sameFlaw(seen, read findings.Finding) bool {
	if seen.Kind() != read.Kind() {
		return false
	}

	return seen.Tool == read.Tool || (read.Tool == "" && (len(read.Arguments) == 0 || shareArgument(seen, read)))
}

func shareArgument(a, b findings.Finding) bool {
	return slices.ContainsFunc(a.Arguments, func(name string) bool { return slices.Contains(b.Arguments, name) })
}

// disproves reports whether a call has shown a flaw in the argument that flow takes for a capability.
func disproves(seen, power findings.Finding) bool {
	return seen.List == findings.Proven && (seen.Tool == power.Tool || power.Tool == "") && shareArgument(seen, power) &&
		purpose.Kind(power.Kind()).Includes(seen.Kind())
}

// joined adds to a finding what another check knows about the same flaw.
func joined(f, other findings.Finding) findings.Finding {
	f.Arguments = union(f.Arguments, other.Arguments)
	f.Evidence = union(f.Evidence, other.Evidence)
	f.Tool = cmp.Or(f.Tool, other.Tool)
	f.FirstTool = cmp.Or(f.FirstTool, other.FirstTool)
	f.Call = cmp.Or(f.Call, other.Call)

	// A stack trace lacks the callers that wait for a promise, so the path from the code is the better one.
	if len(other.Path) > 0 && (len(f.Path) == 0 || strings.HasPrefix(other.Rule, "flow/")) {
		f.Path = other.Path
	}

	if f.File == "" {
		f.Part = other.Part
		f.File = other.File
		f.Line = other.Line
	}

	return f
}

func union(a, b []string) []string {
	all := slices.Clone(a)

	for _, text := range b {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}

	return all
}

// markNeedless leaves a flaw to the reader if another input of the same tool gives that power without any check. The power of another
// tool excuses nothing, since people allow tools one by one.
func markNeedless(results ...*findings.Result) {
	var powers []findings.Finding

	for _, result := range results {
		for _, f := range result.Findings {
			if f.Capability && f.Tool != "" {
				powers = append(powers, f)
			}
		}
	}

	for _, result := range results {
		for i, f := range result.Findings {
			if !f.Callable() || f.List != findings.Proven {
				continue
			}

			offered := slices.ContainsFunc(powers, func(power findings.Finding) bool {
				return power.Tool == f.Tool && !shareArgument(power, f) && purpose.Kind(power.Kind()).Includes(f.Kind())
			})

			if offered {
				result.Findings[i].List = findings.ToReview
				result.Findings[i].Message += " Another input of the tool gives that power without any check."
			}
		}
	}
}

// foldSharedCalls leaves one finding to review for the tools that reach the same call. Proven flaws stay apart, since each must be
// fixed or accepted.
func foldSharedCalls(all []findings.Finding) []findings.Finding {
	kept := all[:0]

	for _, f := range all {
		i := slices.IndexFunc(kept, func(first findings.Finding) bool {
			return first.Tool == f.FirstTool && first.Rule == f.Rule && first.Part == f.Part && findings.Compare(first, f) == 0
		})

		if i < 0 || f.FirstTool == "" || f.List != findings.ToReview || f.Call != "" {
			kept = append(kept, f)
			continue
		}

		place := strings.TrimSuffix("tool "+f.Tool+" ("+strings.Join(f.Arguments, ", ")+")", " ()")
		kept[i].Also = append(kept[i].Also, place)
	}

	return kept
}

// mergeSemgrep keeps what Semgrep adds: findings in code that flow has not judged. Its rules see neither schemas nor checks in
// other functions, so elsewhere they are only evidence.
func mergeSemgrep(semgrep *findings.Result, followed bool, traced []findings.Span, others ...*findings.Result) {
	var merged []findings.Finding

	semgrep.Findings = slices.DeleteFunc(semgrep.Findings, func(f findings.Finding) bool {
		if addAsEvidence(f, others) {
			merged = append(merged, f)
			return true
		}

		judged := slices.ContainsFunc(traced, func(s findings.Span) bool {
			return s.Part == f.Part && s.File == f.File && s.First <= f.Line && f.Line <= s.Last
		})

		return followed && (judged || f.Kind() == "not-parsed")
	})

	// A package can have the same line in its source and in its build.
	semgrep.Findings = slices.DeleteFunc(semgrep.Findings, func(f findings.Finding) bool {
		return slices.ContainsFunc(merged, func(known findings.Finding) bool {
			return known.Rule == f.Rule && f.Excerpt != "" && known.Excerpt == f.Excerpt && known.Part == f.Part && isOtherBuild(known.File, f.File)
		})
	})
}

// addAsEvidence adds a finding to one of the same kind that is at its line or leads through it. It reports whether there is one.
func addAsEvidence(f findings.Finding, results []*findings.Result) bool {
	step := findings.Step{File: f.File, Line: f.Line}

	for _, result := range results {
		for i, other := range result.Findings {
			passes := (other.File == f.File && other.Line == f.Line) || slices.Contains(other.Path, step)

			// Flow reports an option where it has seen that the value is quoted for the shell.
			alike := other.Kind() == f.Kind() || (other.Kind() == "option-injection" && f.Kind() == "command-injection")

			if passes && alike && other.Part == f.Part {
				result.Findings[i].Evidence = union(other.Evidence, f.Evidence)
				return true
			}
		}
	}

	return false
}

// isOtherBuild reports whether two files of a package have the same name, except for their directories and endings.
func isOtherBuild(a, b string) bool {
	stem := func(file string) string { return strings.TrimSuffix(path.Base(file), path.Ext(file)) }

	return a != b && stem(a) == stem(b) && packageOf(a) == packageOf(b)
}

// withoutCopies leaves the first finding for a line that a package has in several files, as in its source and its builds.
// Signs of malice all stay, so that an exception for one file hides no other. So do secrets, whose masked excerpts look alike.
func withoutCopies(all []findings.Finding) []findings.Finding {
	kept := all[:0]
	first := map[[5]string]int{}
	copies := map[int][]string{}
	bare := strings.NewReplacer(`"`, "", "'", "", " ", "", ";", "")

	for _, f := range all {
		key := [...]string{f.Rule, f.Part, f.Tool, f.Message, bare.Replace(f.Excerpt)}

		if ext := path.Ext(f.File); strings.HasPrefix(f.Rule, "malicious-code/") && (ext == ".cjs" || ext == ".mjs") {
			key[4] = strings.TrimSuffix(f.File, ext) // The two builds of a module name its imports differently.
		}

		i, seen := first[key]
		stays := f.Excerpt == "" || f.Malicious || strings.HasPrefix(f.Rule, "secrets/")

		if seen && !stays && f.File != kept[i].File && packageOf(f.File) == packageOf(kept[i].File) {
			copies[i] = append(copies[i], f.File)
			continue
		}

		if !seen {
			first[key] = len(kept)
		}

		kept = append(kept, f)
	}

	for i, names := range copies {
		kept[i].Message += " The same is in " + core.Some(slices.Compact(names), 3) + "."
	}

	return kept
}

// packageOf returns the directory of the npm package with a file, or "".
func packageOf(file string) string { return inPackage.FindString(file) }

var inPackage = lazyregexp.New(`^.*node_modules/(?:@[^/]+/)?[^/]+`)
