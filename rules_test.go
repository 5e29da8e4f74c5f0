package mcphub

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The tests in this file keep new code from bypassing the one place that solves a problem. Where the problem does not
// exist, a comment at the end of the line says why.

// function is a function of the programs, with the calls in it.
type function struct {
	source
	decl  *ast.FuncDecl
	calls []*ast.CallExpr
}

// functions returns the functions below some directories, without tests and generated code.
func functions(t *testing.T, dirs ...string) (all []function) {
	for _, s := range readSources(t) {
		if s.test || s.generated || !slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(s.path, dir+"/") }) {
			continue
		}

		for _, decl := range s.file.Decls {
			d, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}

			f := function{source: s, decl: d}

			for node := range ast.Preorder(d) {
				if call, ok := node.(*ast.CallExpr); ok {
					f.calls = append(f.calls, call)
				}
			}

			all = append(all, f)
		}
	}

	return all
}

// callsOf returns the calls of functions with one of some names, such as "os.Open".
func (f function) callsOf(names ...string) []*ast.CallExpr {
	return slices.DeleteFunc(slices.Clone(f.calls), func(c *ast.CallExpr) bool { return !slices.Contains(names, types.ExprString(c.Fun)) })
}

// explained reports whether a comment follows a node on its line.
func (f function) explained(node ast.Node) bool {
	line := f.fset.Position(node.End()).Line

	return slices.ContainsFunc(f.file.Comments, func(c *ast.CommentGroup) bool { return f.fset.Position(c.Pos()).Line == line })
}

func (f function) report(t *testing.T, node ast.Node, advice string) {
	t.Helper()
	t.Errorf("%s:%d: %s", f.path, f.fset.Position(node.Pos()).Line, advice)
}

// Windows neither renames nor removes an open file.
func TestNoOpenFileIsRenamedOrRemoved(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal") {
		if f.dir == "internal/lib/atomicfile" || strings.HasSuffix(f.path, "_linux.go") || strings.HasSuffix(f.path, "_unix.go") {
			continue
		}

		for _, c := range f.callsOf("os.Rename") {
			f.report(t, c, "use atomicfile.Replace for a file that was opened, and atomicfile.Move for others")
		}

		opened := map[string]bool{}
		for _, c := range f.callsOf("os.Open", "os.OpenFile", "os.Create", "os.OpenRoot") {
			opened[types.ExprString(c.Args[0])] = true
		}

		for _, c := range f.callsOf("os.Remove", "os.RemoveAll", "atomicfile.Move", "atomicfile.Rename") {
			path := types.ExprString(c.Args[0])
			if (opened[path] || strings.HasSuffix(path, ".Name()")) && !f.explained(c) {
				f.report(t, c, path+" may still be open: use atomicfile.Discard, Replace, or Commit")
			}
		}
	}
}

// A bare status such as 413 or 502 does not tell users that a proxy sent it, or what to do.
func TestStatusesAreExplained(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal") {
		for _, c := range f.callsOf("core.Errorf", "fmt.Errorf", "fmt.Sprintf", "errors.New") {
			bare := slices.ContainsFunc(c.Args, func(arg ast.Expr) bool {
				return slices.Contains([]string{"resp.Status", "res.Status"}, types.ExprString(arg))
			})
			if bare && len(f.callsOf("neterr.Status")) == 0 && !strings.HasPrefix(f.dir, "internal/engine/sandbox") { // The sandbox cannot import neterr.
				f.report(t, c, "use neterr.Describe or neterr.Status")
			}
		}
	}
}

// Editors on Windows save text with a byte order mark, or as UTF-16.
func TestTextIsDecodedByInput(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal") {
		for _, c := range f.callsOf("bytes.TrimPrefix") {
			if mark := strings.ToLower(types.ExprString(c.Args[1])); (strings.Contains(mark, `\ufeff`) || strings.Contains(mark, `\xef\xbb\xbf`)) && !f.explained(c) {
				f.report(t, c, "use input.Text or input.Decoded, which also read UTF-16")
			}
		}

		parses := f.callsOf("json.Unmarshal", "json.NewDecoder", "toml.Unmarshal", "yaml.Unmarshal", "pem.Decode", "pool.AppendCertsFromPEM")
		if len(parses) == 0 || len(f.callsOf("input.Text", "input.Decoded")) > 0 || slices.ContainsFunc(ownFiles, func(dir string) bool { return strings.HasPrefix(f.path, dir) }) {
			continue
		}

		for _, c := range f.callsOf("os.ReadFile", "store.ReadFile", "ReadFile", "root.ReadFile", "fs.ReadFile") {
			if !f.explained(c) {
				f.report(t, c, "decode the file with input.Unmarshal, which also says where a mistake is, or with input.Text or input.Decoded")
			}
		}
	}
}

// ownFiles are the parts of the programs that only read files that they wrote themselves, and that people do not edit.
var ownFiles = []string{
	"internal/mcpm/recalls/cache.go", "internal/mcpm/roster/memory.go", "internal/mcpm/guard/pins/", "internal/mcpm/history/", "internal/mcpm/runtimes/runtimes.go", "internal/engine/launcher/try.go",
	"internal/hub/security/notary/witness/", "internal/engine/packages/fetch/document.go", "internal/engine/packages/mirror/", "internal/mcpm/verify/",
}

// A list that is cut must say so: core.First and core.Some count the rest, and core.AllServers and paged reach all of it.
func TestNoListEndsSilently(t *testing.T) {
	for _, f := range functions(t, "cmd", "internal/hub/api", "internal/hub/auth", "internal/mcpm/cli", "internal/hub/registry", "internal/hub/ownership", "internal/hub/mirror", "internal/hub/security", "internal/mcpm/trial", "internal/mcpm/installer", "internal/mcpm/onhub", "internal/mcpm/export", "internal/hub/web") {
		for node := range ast.Preorder(f.decl) {
			switch n := node.(type) {
			case *ast.SliceExpr:
				if n.Low == nil && n.High != nil && strings.HasPrefix(types.ExprString(n.High), "min(") && !f.explained(n) && !f.counts(n.X) {
					f.report(t, n, "use core.First, core.Some, or paged, and show that there is more")
				}
			case *ast.CompositeLit:
				if isOnePage(n) && !f.explained(n) && !f.mentions("After") {
					f.report(t, n, "use core.AllServers, or continue after the page")
				}
			}
		}
	}
}

// counts reports whether a function subtracts from the length of a list, or compares it, as it must to report the rest.
func (f function) counts(list ast.Expr) bool {
	for node := range ast.Preorder(f.decl) {
		if b, ok := node.(*ast.BinaryExpr); ok && (b.Op == token.SUB || b.Op == token.GTR) && types.ExprString(b.X) == "len("+types.ExprString(list)+")" && types.ExprString(b.Y) != "0" {
			return true
		}
	}

	return false
}

func (f function) mentions(name string) bool {
	for node := range ast.Preorder(f.decl) {
		if id, ok := node.(*ast.Ident); ok && id.Name == name {
			return true
		}
	}

	return false
}

// isOnePage reports whether a literal asks for a full page of servers, which looks like all of them on a small hub.
func isOnePage(lit *ast.CompositeLit) bool {
	return lit.Type != nil && types.ExprString(lit.Type) == "core.ServerQuery" && slices.ContainsFunc(lit.Elts, func(e ast.Expr) bool {
		field, ok := e.(*ast.KeyValueExpr)
		return ok && types.ExprString(field.Key) == "Limit" && types.ExprString(field.Value) == "100"
	})
}

// A hint with a range, a path, or what the user typed only works in a shell with quotes.
func TestHintsAreQuoted(t *testing.T) {
	unsafe := regexp.MustCompile(`^(\w+\.)*(args\[\w+\]|arg|[rR]ng|[dD]ir|[fF]ile|[pP]ath|Command)$`)

	for _, f := range functions(t, "cmd", "internal") {
		for _, c := range f.calls {
			if !strings.HasSuffix(types.ExprString(c.Fun), ".WithHint") {
				continue
			}

			// The command is what follows "mcpm" or "mcphub", up to the end of the clause.
			format := types.ExprString(c.Args[0])
			for _, at := range regexp.MustCompile(`\bmcp(m|hub) [a-z-][^,;]*`).FindAllStringIndex(format, -1) {
				first := 1 + strings.Count(format[:at[0]], "%")
				for _, arg := range c.Args[min(first, len(c.Args)):min(first+strings.Count(format[at[0]:at[1]], "%"), len(c.Args))] {
					if unsafe.MatchString(types.ExprString(arg)) {
						f.report(t, arg, "use shell.Quote("+types.ExprString(arg)+")")
					}
				}
			}
		}
	}
}

// A client that is made elsewhere ignores the hub's proxies and the setting offline.
func TestClientsOfTheHubComeFromOneFile(t *testing.T) {
	onlyIn(t, filesBelow(filesWith(t, `safehttp\.NewClient\(|http\.Transport\{|http\.Default(Client|Transport)|http\.(Get|Head|Post)\(|net\.DefaultResolver`),
		"internal/hub", "cmd/mcphub"), map[string]string{
		"internal/hub/app/outgoing.go":           "makes the clients",
		"internal/hub/app/accounts.go":           "checks email domains, unless the hub is offline",
		"internal/hub/backend/cluster/client.go": "only reaches the search engines that the operator named",
	}, "get a client from internal/hub/app/outgoing.go")
}

func filesBelow(files map[string]string, dirs ...string) map[string]string {
	maps.DeleteFunc(files, func(path, _ string) bool {
		_, ok := below(path, dirs...)
		return !ok
	})

	return files
}

// ownLoops are the files of the hub that wait in a loop or read the event log without hub/jobs, with the reason.
var ownLoops = map[string]string{
	"cmd/mcphub/sync.go":                                     "the command itself repeats",
	"cmd/mcphub/restore.go":                                  "it reads one event",
	"internal/hub/app/app.go":                                "it looks once for an earlier server",
	"internal/hub/app/memory.go":                             "it starts before the store is open",
	"internal/hub/auth/renewals.go":                          "a request waits for another request",
	"internal/hub/backend/rediscache/redistest/redistest.go": "a test waits for its server",
	"internal/hub/backend/sqlstore/engine/failover.go":       "a query waits for the database",
	"internal/hub/backend/sqlstore/engine/sqlite.go":         "opening a file waits for another process",
	"internal/hub/oci/uploads.go":                            "a request waits for another request",
	"internal/hub/cdn/cdntest/varnish.go":                    "a test waits for its child process",
	"internal/hub/registry/publish.go":                       "a request waits for its job",
	"internal/hub/search/follow.go":                          "a rebuild of an engine moves its cursor",
	"internal/hub/search/record_cache.go":                    "a task leaves time for requests",
	"internal/hub/security/notary/rebuild/confine.go":        "a job watches its child process",
}

// A home-made loop, lease, or cursor recovers from no panic, and operators cannot see it.
func TestBackgroundWorkUsesJobs(t *testing.T) {
	for _, f := range functions(t, "cmd/mcphub", "internal/hub") {
		if _, exempt := below(f.dir, "internal/hub/jobs", "internal/hub/backend/conform"); exempt || ownLoops[f.path] != "" {
			continue
		}

		for _, c := range f.calls {
			switch name := types.ExprString(c.Fun); {
			case name == "time.NewTicker", name == "time.Tick":
				f.report(t, c, "use jobs.Runner.Every or AddTask")
			case slices.Contains([]string{"time.Sleep", "time.After", "time.NewTimer", "core.Sleep"}, name) && f.inLoop(c):
				f.report(t, c, "use jobs.Runner.Every or AddTask, or a jobs.Queue for retries")
			case strings.HasSuffix(name, ".EventsAfter"), strings.HasSuffix(name, ".SetCursor"):
				f.report(t, c, "use jobs.Runner.Follow, or jobs.Tail for a cache")
			case strings.HasSuffix(name, ".ClaimJob"):
				f.report(t, c, "use jobs.Runner.AddQueue or Lock")
			}
		}
	}
}

func (f function) inLoop(call ast.Node) bool {
	for node := range ast.Preorder(f.decl) {
		switch node.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			if node.Pos() <= call.Pos() && call.End() <= node.End() {
				return true
			}
		}
	}

	return false
}

// The shared table of records has no index for a whole kind, and the store refuses such a query.
func TestListedKindsHaveATable(t *testing.T) {
	all, shared := functions(t, "internal/hub"), map[string]bool{}

	for _, f := range all {
		results := f.decl.Type.Results
		if results != nil && strings.HasPrefix(types.ExprString(results.List[0].Type), "core.Table[") && !f.mentions("Name") {
			shared[f.dir+" "+f.decl.Name.Name] = true
		}
	}

	listing := regexp.MustCompile(`(\w+)\(\)\.(All|Page|Count)$`)

	for _, f := range all {
		for _, c := range f.calls {
			name := types.ExprString(c.Fun)
			match := listing.FindStringSubmatch(name)
			withoutOwner := strings.HasSuffix(name, ".List") && len(c.Args) == 2 && types.ExprString(c.Args[1]) == `""`

			if withoutOwner || (match != nil && shared[f.dir+" "+match[1]]) {
				f.report(t, c, `read shared records by key or with List(ctx, owner); for more, see "Add a table" in CONTRIBUTING.md`)
			}
		}
	}
}

// A key or a session without a second factor has fewer roles than its person, so it would pass a refusal that is meant for a role.
func TestRefusalsByRoleUseAllRoles(t *testing.T) {
	hasRole := regexp.MustCompile(`(^|[ (])(actor\.(RolesAllow|May|Owns)\(|(\w+\.)?(Publishes|hasStake)\(actor\b)`)

	for _, f := range functions(t, "internal/hub") {
		for node := range ast.Preorder(f.decl) {
			check, ok := node.(*ast.IfStmt)
			if !ok || !hasRole.MatchString(types.ExprString(check.Cond)) || len(check.Body.List) != 1 {
				continue
			}

			if slices.ContainsFunc(f.callsOf("core.Errorf"), func(c *ast.CallExpr) bool {
				return check.Body.Pos() < c.Pos() && c.End() < check.Body.End() && types.ExprString(c.Args[0]) == "core.Forbidden"
			}) {
				f.report(t, check, "check the result of Registry.WithAllRoles, and call it person")
			}
		}
	}
}
