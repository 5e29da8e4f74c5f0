package purpose_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestDeclares(t *testing.T) {
	for _, tt := range []struct {
		tool, description, argument, about string
		kind                               purpose.Kind
		want                               bool
	}{
		{"run_command", "", "command", "", purpose.Command, true},
		{"terminal", "Executes a shell command.", "cwd", "", purpose.Command, false},
		{"count_words", "Counts the words of a file.", "file", "", purpose.Command, false},
		{"run", "Runs a command from the allowlist.", "command", "", purpose.Command, false},
		{"runPython", "", "code", "", purpose.Code, true},
		{"calculate", "Evaluates a JavaScript math expression.", "expression", "", purpose.Code, false},
		{"query", "Runs a SQL query.", "sql", "", purpose.SQL, true},
		{"search_users", "Finds users by name.", "query", "", purpose.SQL, false},
		{"fetch", "", "options.url", "", purpose.Fetch, true},
		{"get_doc", "Fetches a URL of our documentation.", "url", "", purpose.Fetch, false},
		{"convert", "Converts a PDF.", "inputPath", "Absolute path of the file", purpose.Path, true},
		{"create_trigger", "", "body", "SQL statements to execute", purpose.SQL, true},
		{"create_trigger", "", "table", "Name of the SQL table", purpose.SQL, false},
		{"generate", "Generates a build via JS code.", "code", "", purpose.Code, true},
		{"read_note", "Reads a note.", "path", "Absolute paths are not allowed", purpose.Path, false},
		{"attach", "", "cdp_url", "WebSocket URL to connect to", purpose.Fetch, true},
		{"lint", "", "cwd", "Working directory (default: workspace root)", purpose.Path, true},
		{"read_pdf", "Reads one or more PDFs (local/URL).", "url", "", purpose.Fetch, true},
		{"open_session", "Opens a session.", "command", "Command for background sessions", purpose.Command, true},
		{"comment", "Adds a comment.", "attachments", "Local files to upload", purpose.Path, true},
		{"read_note", "Reads a note.", "path", "Path of the note, relative to the vault", purpose.Path, false},
		{"measure", "Measures a text.", "font", "A name. Use a path or URL for other fonts.", purpose.Fetch, true},
		{"render", "Returns HTML.", "url", "URL of the target web page", purpose.Fetch, true},
		{"summarize", "Summarizes an issue.", "url", "URL of the GitHub issue", purpose.Fetch, false},
		{"save_guide", "Spiders a guide.", "rootUrl", "", purpose.Fetch, true},
		{"update", "Updates records.", "where", "", purpose.SQL, true},
		{"match", "Finds a template inside an image.", "path", "Local image file", purpose.Path, true},
		{"grep", "Searches within a directory.", "path", "Path to the directory", purpose.Path, true},
		{"read", "Reads files within the data directory.", "path", "Path to the file", purpose.Path, false},
		{"read", "Reads.\n\nArgs:\n    path (str): The\n        absolute path\n    part: A range inside the vault\n", "path", "", purpose.Path, true},
		{"read", "Reads.\n\nArgs:\n    path: A note\n    copy: The absolute path of a copy\n", "path", "", purpose.Path, false},
		{"read", "Reads.\n:param path: Path to a file,\n  relative to the notes\n", "path", "", purpose.Path, false},
		{"send_photo", "", "photo", "A URL, an ID, or a local file path", purpose.Path, true},
		{"workspace_audit", "Audits all projects in a workspace.", "workspace_path", "Path to the workspace root", purpose.Path, true},
		{"clone", "Clones into the workspace.", "workspace_dir", "Local directory to clone into", purpose.Path, true},
		{"watch", "", "actions_code", "Optional async Python code (gets a page) to execute", purpose.Code, true},
		{"browser_explore", "Inspects a page.", "url", "", purpose.Fetch, true},
		{"get_recipe", "Gets a recipe from any website.", "id", "Recipe ID or URL", purpose.Fetch, true},
		{"get_issue", "Gets an issue of the tracker.", "id", "Issue ID or URL", purpose.Fetch, false},
		{"export", "Exports Workspace files.", "outputPath", "Directory path to save the file", purpose.Path, true},
		{"check", "Shows what runs under the editor. Project files are listed.", "path", "Path of the file", purpose.Path, true},
		{"totals", "Adds the totals within each report.", "path", "Path of the file", purpose.Path, true},
		{"save", "Saves a file in the workspace.", "path", "Path of the file", purpose.Path, false},
		{"sh", "在本机执行命令", "command", "", purpose.Command, true},
		{"count", "统计文件的字数", "file", "", purpose.Command, false},
	} {
		schema := core.JSON(map[string]any{"properties": map[string]any{tt.argument: map[string]string{"description": tt.about}}})
		if got := purpose.Declares(core.Capability{Name: tt.tool, Description: tt.description, Schema: schema}, tt.argument, tt.kind); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}

func TestAbout(t *testing.T) {
	target := &findings.Target{Name: "@acme/k8s-mcp", Capabilities: []core.Capability{{Name: "topology", Description: "Lists containers, by the laws."}}}

	if purpose.About(&findings.Target{Name: "pypi:awslabs-lambda"}, "aws") != ` The server speaks of "awslabs".` {
		t.Error("the name of a package does not count")
	}

	for service, want := range map[string]bool{"kube": true, "docker": true, "aws": false, "": false} {
		if (purpose.About(target, service) != "") != want {
			t.Errorf("%q: want %v", service, want)
		}
	}
}

func TestDescriptionInDefinitions(t *testing.T) {
	tool := core.Capability{Schema: []byte(`{"properties": {"params": {"$ref": "#/$defs/In"}},
		"$defs": {"In": {"properties": {"file": {"description": "An absolute path"}}}}}`)}

	if !purpose.Declares(tool, "params.file", purpose.Path) {
		t.Error("the description was not found")
	}
}

func TestTakesAddress(t *testing.T) {
	for description, want := range map[string]bool{
		"Installs models. Only new ones are installed.": true, "Installs models. Only from the hosts of partners.": false, "Reads only our manual.": false,
	} {
		if purpose.TakesAddress(core.Capability{Description: description}, "models.url") != want {
			t.Errorf("%s: want %v", description, want)
		}
	}
}

func TestAddressAsSecondChoice(t *testing.T) {
	if !purpose.TakesAddress(core.Capability{Description: "Chooses.\n\nArgs:\n  school: A short name, or the web address of its site"}, "school") {
		t.Error("the argument openly is an address")
	}
}

func TestQuotesOnlyWhatTheToolSays(t *testing.T) {
	for description, want := range map[string]string{
		"Is fast. Fetches a URL as Markdown. Has a cache.": `The tool fetches any URL that it gets in "url". It says: "Fetches a URL as Markdown."`,
		"Is fast.": `The tool fetches any URL that it gets in "url".`,
	} {
		if got := purpose.Finding("flow", purpose.Fetch, core.Capability{Name: "fetch", Description: description}, "url").Message; got != want {
			t.Errorf("got %s", got)
		}
	}
}
