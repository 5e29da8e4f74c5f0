package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// example is a command in a page of the manual.
type example struct {
	line    int
	command string
	setup   bool // setup means that the command is in a comment, and that the page does not show its output.
	code    int  // code is the expected exit code.

	// The output is in the lines from first up to, but not including, end. They count from 0.
	first, end int
}

var (
	prompt   = regexp.MustCompile(`^[\s>]*\$ `)
	exitCode = regexp.MustCompile(`# exit code (\d+)$`)
)

// findExamples returns the commands in the console blocks and setup comments of a page. A prompt anywhere else is an error,
// because no test would run it.
func findExamples(lines []string) ([]example, error) {
	var found []example

	for i := 0; i < len(lines); i++ {
		switch line := lines[i]; {
		case strings.HasPrefix(line, "<!-- setup"):
			length := slices.IndexFunc(lines[i:], func(l string) bool { return strings.HasSuffix(l, "-->") })
			if length < 0 {
				return nil, fmt.Errorf("line %d: the comment does not end", i+1)
			}

			command := strings.TrimPrefix(strings.Join(lines[i:i+length+1], "\n"), "<!-- setup")
			found = append(found, example{line: i + 1, command: strings.TrimSuffix(command, "-->"), setup: true})
			i += length

		case line == "```console":
			length := slices.Index(lines[i:], "```")
			if length < 0 {
				return nil, fmt.Errorf("line %d: the block does not end", i+1)
			}

			block, err := consoleBlock(lines, i+1, i+length)
			if err != nil {
				return nil, err
			}

			found = append(found, block...)
			i += length

		case prompt.MatchString(line):
			return nil, fmt.Errorf("line %d: no test runs this command; put it into a console block that is not indented", i+1)
		}
	}

	return found, nil
}

// consoleBlock returns the commands in lines[start:end]. A command continues after a line that ends with a backslash.
func consoleBlock(lines []string, start, end int) ([]example, error) {
	var found []example

	for i := start; i < end; i++ {
		command, isCommand := strings.CutPrefix(lines[i], "$ ")
		if !isCommand {
			if len(found) == 0 {
				return nil, fmt.Errorf("line %d: a console block must start with a command", i+1)
			}

			found[len(found)-1].end = i + 1

			continue
		}

		e := example{line: i + 1, command: command}
		for strings.HasSuffix(lines[i], `\`) {
			i++
			e.command += "\n" + lines[i]
		}

		if m := exitCode.FindStringSubmatch(e.command); m != nil {
			e.code, _ = strconv.Atoi(m[1]) // The pattern only matches digits.
		}

		e.first = i + 1
		e.end = i + 1
		found = append(found, e)
	}

	if len(found) == 0 {
		return nil, errors.New("a console block is empty")
	}

	return found, nil
}

// varying matches the parts of an output that differ between runs or machines. The manual shows the values of one run.
var varying = regexp.MustCompile(strings.Join([]string{
	`\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z| UTC)?)?`, // a date, with its time
	`\d{8}T\d{6}(\.\d+)?Z`,                             // a time in the name of a file
	`\b\d\d:\d\d(:\d\d)?\b`,                            // a time of day
	`(< ?)?\b(\d+[hm])*\d+(\.\d+)? ?(µs|ms|s)\b`,       // a duration
	`\b\d+(\.\d+)? (bytes|B|[kKMG]i?B)\b`,              // a size
	`\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`,    // a UUID
	`\b[0-9a-f]{12,}\b`,                                // a digest
	`[\w+/=-]*[A-Z0-9][\w+/=-]{24,}`,                   // a key, a token, or a digest in Base64
	`\bsha512-\S+`,                                     // the start of a digest
	`\bmcpm\d+y\b`,                                     // a mark of the check behavior
	`\bMCPH(-\w+)+`,                                    // an advisory
	`(127\.0\.0\.1|localhost):\d{5}`,                   // a free port
	`\b(linux|darwin)[-/](amd64|x64|arm64)\b`,          // the platform
	`-dev(\+[0-9a-f]+)?(\.dirty)?( [0-9a-f]{7,40})?\b`, // the commit of this build
}, "|"))

// sameOutput compares two outputs without the varying parts. It ignores white space, because their length moves line breaks and columns.
func sameOutput(a, b string) bool {
	stable := func(text string) string {
		text = strings.Join(strings.Fields(text), " ")
		text = varying.ReplaceAllString(text, "*")

		return strings.ReplaceAll(text, " in *. Undo", ". Undo") // A very quick change does not say how long it took.
	}

	return stable(a) == stable(b)
}

// control matches a line break, a carriage return, and an escape sequence with its number and letter.
var control = regexp.MustCompile("\r*\n|\r|\x1b\\[([0-9;?]*)([a-zA-Z])")

// screen returns what remains of an output in a terminal. Progress bars move the cursor back, and then replace all that follows it.
func screen(output string) string {
	lines := []string{""}

	for {
		m := control.FindStringSubmatchIndex(output)
		if m == nil {
			break
		}

		lines[len(lines)-1] += output[:m[0]]

		switch sequence := output[m[0]:m[1]]; sequence[len(sequence)-1] {
		case '\n':
			lines = append(lines, "")
		case '\r':
			lines[len(lines)-1] = ""
		case 'A', 'F':
			up, _ := strconv.Atoi(output[m[2]:m[3]]) // Without a number, the cursor moves one line.
			lines = append(lines[:max(len(lines)-1-max(up, 1), 0)], "")
		}

		output = output[m[1]:]
	}

	lines[len(lines)-1] += output

	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " ")
	}

	return strings.Trim(strings.Join(lines, "\n"), "\n")
}

func TestFindExamples(t *testing.T) {
	t.Parallel()

	page := "<!-- setup hub -->\n```console\n$ one \\\n  more\nout\n$ two  # exit code 8\n```"
	want := []example{
		{line: 1, command: " hub ", setup: true},
		{line: 3, command: "one \\\n  more", first: 4, end: 5},
		{line: 6, command: "two  # exit code 8", code: 8, first: 6, end: 6},
	}

	got, err := findExamples(strings.Split(page, "\n"))
	if err != nil {
		t.Fatal(err)
	}

	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}

	for _, page := range []string{"    $ mcpm list", "```sh\n$ mcpm list\n```", "  ```console\n  $ mcpm list\n  ```", "```console\noutput\n```", "```console\n$ mcpm list"} {
		if _, err := findExamples(strings.Split(page, "\n")); err == nil {
			t.Errorf("%q was accepted, want an error", page)
		}
	}
}

func TestSameOutput(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"Installed 1 server in 2.3 s.", "Installed 1 server\nin 840 ms.", true},
		{"memory-8fc251470e1c  2026-01-02 10:00", "memory-0123456789ab 2027-03-04 11:30", true},
		{"Installed 1 server", "Installed 2 servers", false},
		{"@acme/notes 1.0.0", "@acme/notes 1.1.0", false},
	} {
		if got := sameOutput(c.a, c.b); got != c.want {
			t.Errorf("sameOutput(%q, %q) = %v, want %v", c.a, c.b, got, c.want)
		}
	}
}

func TestScreen(t *testing.T) {
	t.Parallel()

	got := screen("one \r\n10%\r\n\x1b[1A\x1b[J50%\r\x1b[1mdone\x1b[0m\r\n")
	if want := "one\ndone"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
