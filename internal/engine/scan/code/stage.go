package code

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Limits for what Semgrep gets. It reads about 100 KB a second.
const (
	maxSource = 1 << 20
	maxStaged = 12 << 20
)

// staged is a directory with copies of source files under numbers. So no name, link, or ignore file of a package
// influences what Semgrep reads.
type staged struct {
	dir      string
	files    map[string][]files.File // files is indexed by the name of the copy; equal files share one.
	names    map[[sha256.Size]byte]string
	size     int
	sources  int // sources includes the files that no rule can match.
	tooLarge []string
}

func stage(ctx context.Context, t *findings.Target, dir string) (*staged, error) {
	s := &staged{dir: dir, files: map[string][]files.File{}, names: map[[sha256.Size]byte]string{}}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}

	// Users run the packages. A repository has the same code again, with tests and tools.
	hasPackage := slices.ContainsFunc(t.Parts, func(p findings.Part) bool { return p.Kind != findings.Repository })

	return s, files.Walk(ctx, t, func(f files.File) error {
		if !f.Own || (f.Part.Kind == findings.Repository && hasPackage) || strings.HasSuffix(f.Name(), ".d.ts") {
			return nil
		}

		switch language := f.Language(); language {
		case files.JavaScript, files.TypeScript, files.Python, files.Go:
			s.sources++
			return s.add(ctx, f, language)
		default:
			return nil
		}
	})
}

func (s *staged) add(ctx context.Context, f files.File, language files.Language) error {
	text, err := ownCode(ctx, f)
	if err != nil {
		return err
	}

	if len(text) <= maxSource && len(sinks().First(text)) == 0 {
		return nil
	}

	ext := "." + string(language)
	if f.Ext() == ".tsx" {
		ext = f.Ext()
	}

	sum := sha256.Sum256(append(text, ext...))

	name, ok := s.names[sum]
	if !ok {
		if len(text) > maxSource || s.size+len(text) > maxStaged {
			s.tooLarge = append(s.tooLarge, f.Path)
			return nil
		}

		name = fmt.Sprintf("f%d%s", len(s.files), ext)
		s.names[sum], s.size = name, s.size+len(text)

		if err := os.WriteFile(filepath.Join(s.dir, name), text, 0o600); err != nil {
			return err
		}
	}

	s.files[name] = append(s.files[name], f)

	return nil
}

// sinks has a word of everything that a rule reports. Files without one are not worth parsing.
var sinks = pattern.Lazily(func() []pattern.Rule {
	const words = "child_process|execa|shelljs|subprocess|system(|popen|create_subprocess|exec.command|eval(|exec(|" +
		"execsync(|execasync(|execpromise(|spawn(|spawnsync(|getoutput(|new function|runin|" +
		"readfile|writefile|appendfile|readstream|writestream|readdir|unlink|rmsync|rmdir|.rm(|copyfile|" +
		"rename|open(|openfile|read_text|read_bytes|write_text|write_bytes|" +
		"os.remove|os.create|listdir|shutil|fetch(|axios|got(|got.|.request(|http.get|https.get|http.post|newrequest|requests|httpx|aiohttp|urlopen|.goto(|" +
		"pickle|yaml|marshal.|dill|joblib|torch.load|shelve|serialize|gob.|.query(|.execute(|.prepare(|.queryrow(|" +
		"querycontext|.listen(|listenandserve|.run(|.start(|0.0.0.0|httpserver(|tcpserver(|" +
		"token|secret|passw|api_key|apikey|authorization|process.env|environ|_key"

	return []pattern.Rule{{Words: words, Expr: `\w`}}
})

// ownCode returns a file without the dependencies that a bundler put into it, with all lines in their places. It stops
// when the result is longer than maxSource.
func ownCode(ctx context.Context, f files.File) ([]byte, error) {
	src, err := os.Open(f.Real)
	if err != nil {
		return nil, err
	}
	defer src.Close()

	var out []byte

	lines := bufio.NewReaderSize(src, 64<<10)
	foreign, sourceMap, atStart, afterBlank := false, false, true, true

	for len(out) <= maxSource && ctx.Err() == nil {
		line, err := lines.ReadSlice('\n')
		if atStart {
			if module, ok := moduleComment(line, afterBlank); ok {
				foreign = strings.Contains(module, "node_modules/")
			}

			afterBlank, sourceMap = len(bytes.TrimSpace(line)) == 0, bytes.HasPrefix(line, []byte("//# sourceMappingURL="))
		}

		atStart = err == nil

		if !foreign && !sourceMap {
			out = append(out, line...)
		} else if atStart {
			out = append(out, '\n')
		}

		if errors.Is(err, io.EOF) {
			break
		}

		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, err
		}
	}

	return out, nil
}

// moduleComment returns the path in the comment with which esbuild, Bun, and Rolldown start each module.
func moduleComment(line []byte, afterBlank bool) (string, bool) {
	rest, ok := bytes.CutPrefix(line, []byte("//#region "))
	if !ok && afterBlank {
		rest, ok = bytes.CutPrefix(line, []byte("// "))
	}

	if !ok {
		return "", false
	}

	name := strings.TrimSpace(string(rest))

	return name, !strings.Contains(name, " ") && slices.Contains([]string{".js", ".mjs", ".cjs", ".jsx", ".ts", ".mts", ".tsx", ".json"}, filepath.Ext(name))
}
