package trial

import "testing"

func TestUsesWorkDir(t *testing.T) {
	for code, want := range map[string]bool{
		"const root = args.root ?? process.cwd();":                      true,
		"    repo = Repo(Path.cwd())":                                   true,
		`dotenv.config({path: path.join(process.cwd(), ".env")})`:       false,
		`const file = join(process.cwd(), "logs", name)`:                false,
		"// The default is process.cwd().":                              false,
		"var require_which = __commonJS({\n  cwd = process.cwd();\n});": false,
	} {
		if got := usesWorkDir(code); got != want {
			t.Errorf("%q: %v", code, got)
		}
	}
}
