package trial

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// toolInput is an input of a tool that can hold text.
type toolInput struct {
	name        string
	words       []string // words are those of the name.
	description string
	required    bool
}

type schemaNode struct {
	Type        any                    `json:"type"`
	Description string                 `json:"description"`
	Enum        []any                  `json:"enum"`
	Required    []string               `json:"required"`
	Properties  map[string]*schemaNode `json:"properties"`
	Items       *schemaNode            `json:"items"`
	Definitions map[string]*schemaNode `json:"$defs"`
}

// inputsOf returns the inputs of a tool that take any text, also nested ones.
func inputsOf(tool core.Capability) (list []toolInput) {
	root := &schemaNode{}
	_ = json.Unmarshal(tool.Schema, root) // The fields that could be decoded are enough.

	for queue := []*schemaNode{root}; len(queue) > 0; queue = queue[1:] {
		node := queue[0]
		if node == nil {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(node.Properties)) {
			p := node.Properties[name]
			words := nameWords(name)
			queue = append(queue, p)

			if p != nil && len(words) > 0 && p.takesText() {
				list = append(list, toolInput{name: name, words: words, description: p.Description, required: slices.Contains(node.Required, name)})
			}
		}

		queue = append(queue, node.Items)
		queue = slices.AppendSeq(queue, maps.Values(node.Definitions))
	}

	return list
}

func (n *schemaNode) takesText() bool {
	kind, _ := n.Type.(string) // It is a list for an input that may be null.

	return len(n.Enum) == 0 && (kind == "" || kind == "string" || kind == "array")
}

// nameWords returns the words of a name such as filePath, file_path, or FILE_PATH in lower case.
func nameWords(name string) []string {
	var b strings.Builder

	previous := ' '

	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			b.WriteByte(' ')
		}

		b.WriteRune(r)
		previous = r
	}

	return strings.FieldsFunc(strings.ToLower(b.String()), func(r rune) bool { return r == ' ' || r == '_' || r == '-' })
}

// places are the last words of input names that take a file or directory.
var places = []string{"path", "paths", "file", "files", "filepath", "filepaths", "filename", "directory", "dir", "folder", "cwd", "workspace", "root"}

var (
	notOnDisk = lazyregexp.New(`(?i)\b(urls?|api|endpoint|json|documentation|docs?|route|request|remote|key|field|object|node|category) (\w+ )?paths?\b|` +
		`\bjsonpath|\bxpath|\bdot[- ](notation|separated)|\bregex|\b(workspace|folder|file) (id|slug)\b`)
	onDisk = lazyregexp.New(`(?i)\b(absolute|local)\b[^.]{0,30}\b(paths?|files?|director(y|ies)|folders?|repo\w*)\b|\bmust be absolute|\bon (the )?disk\b|` +
		`\bfile ?system\b|\bfile:`)
	localName       = lazyregexp.New(`\b(cwd|local|absolute|working|project (root|dir|directory)|repo path)\b`)
	localRepository = lazyregexp.New(`(?i)^repo(sitory)? (path|dir|directory)\b|\b(path (to|of) (the |a )?(local )?git|local (git )?repo)`)
	forOutput       = lazyregexp.New(`(?i)\b(out|output|save[ds]?|download\w*|dest\w*|export\w*)\b`)
)

// fileInputs returns the inputs of a tool that take a file or directory.
func fileInputs(tool core.Capability) []toolInput {
	return slices.DeleteFunc(inputsOf(tool), func(in toolInput) bool {
		if in.name == "uri" {
			return !strings.Contains(tool.Description+in.description, "file:")
		}

		return !slices.Contains(places, in.words[len(in.words)-1]) || notOnDisk.MatchString(in.description)
	})
}

func takesFiles(tool core.Capability) bool { return len(fileInputs(tool)) > 0 }

// needsLocalFiles reports whether a tool requires a file and says that it is on this machine. A path may as well be one in a service.
func needsLocalFiles(tool core.Capability) bool {
	return slices.ContainsFunc(fileInputs(tool), func(in toolInput) bool {
		isLocal := localName.MatchString(strings.Join(in.words, " ")) || onDisk.MatchString(in.description) || onDisk.MatchString(tool.Description)

		return isLocal && in.required
	})
}

// worksInDirectory reports whether a tool takes a directory of this machine to work in, even if that input is optional. A place for
// its output does not count, since clients of services have that, too.
func worksInDirectory(tool core.Capability) bool {
	return slices.ContainsFunc(fileInputs(tool), func(in toolInput) bool {
		text := strings.Join(in.words, " ") + " " + in.description

		return (aboutProject.MatchString(text) || localRepository.MatchString(text)) && !forOutput.MatchString(text)
	})
}

// isGitCommand reports whether a tool is named like git_status.
func isGitCommand(tool core.Capability) bool {
	return strings.HasPrefix(strings.Join(nameWords(tool.Name), " "), "git ")
}

var (
	addressName = lazyregexp.New(`\b(urls?|uris?|links?|href|website)$`)
	// notAPage matches the names of tools and inputs whose address is that of a repository or a database, or is only stored.
	notAPage     = lazyregexp.New(`\b(clone|remote|repo|repository|git|webhook|callback|redirect|proxy|base|database|db|connection|create|update|add|set)\b`)
	fetchingName = lazyregexp.New(`\b(fetch|scrape|crawl|browse|download|read|extract|convert|curl|http|request|markdown|pdf)\b`)
	hostInText   = lazyregexp.New(`https://((?:[a-z0-9-]+\.)+[a-z]{2,24})\b`)
)

// pageInputs returns the inputs of a tool with the address of something that the tool gets.
func pageInputs(tool core.Capability) []toolInput {
	name := strings.Join(nameWords(tool.Name), " ")

	return slices.DeleteFunc(inputsOf(tool), func(in toolInput) bool {
		words := strings.Join(in.words, " ")
		if !addressName.MatchString(words) || notAPage.MatchString(name+" "+words) {
			return true
		}

		isPlain := len(in.words) == 1 && !strings.HasPrefix(words, "uri")

		return !purpose.Declares(tool, in.name, purpose.Fetch) && (!isPlain || !fetchingName.MatchString(name))
	})
}

var (
	browsingName = lazyregexp.New(`\b(navigat\w+|brows\w+|goto|go to|visit|search|crawl|scrape)\b`)
	browsingText = lazyregexp.New(`(?i)\b(navigates? to|search(es)? (the )?(web|internet)|web search|opens? (a|the|any) (url|web ?(page|site)))\b`)
	sendingName  = lazyregexp.New(`\b(send|push|post|broadcast|reply|publish|webhook)\b`)
)

// leadsBrowser reports whether a tool of a server with a browser takes it to other sites. An address in a message, or deep in
// another input, is only passed on.
func leadsBrowser(tool core.Capability) bool {
	name := strings.Join(nameWords(tool.Name), " ")
	if browsingName.MatchString(name) || browsingText.MatchString(tool.Description) {
		return true
	}

	if sendingName.MatchString(name) {
		return false
	}

	return len(pageInputs(tool)) > 0 || slices.ContainsFunc(tool.Inputs(), func(input string) bool {
		words := strings.Join(nameWords(input), " ")

		return addressName.MatchString(words) && !notAPage.MatchString(words)
	})
}

// hostsOfPages returns the hosts of the server's own service in the description of a tool that takes addresses, such as the
// site of which it reads the documentation.
func hostsOfPages(server string, tool core.Capability) (hosts []string) {
	for _, in := range pageInputs(tool) {
		if !learn.NamedAfter(server, in.description) {
			continue
		}

		found := hostInText.FindStringSubmatch(in.description + " " + tool.Description)
		if found != nil && learn.NamedAfter(server, found[1]) && learn.SuspicionOf(found[1], server) == "" {
			hosts = append(hosts, found[1])
		}
	}

	return hosts
}
