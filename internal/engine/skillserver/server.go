package skillserver

import (
	"context"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	messages "github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const markdown = "text/markdown"

type params struct {
	mcp.ParamsBase
	URI string `json:"uri"`
}

// result is the answer to any method of the extension.
type result struct {
	mcp.ResultBase
	mcp.Cacheable
	ResultType string                  `json:"resultType"`
	Skills     []capability.SkillEntry `json:"skills,omitempty"`
	Skill      *capability.SkillEntry  `json:"skill,omitempty"`
	Resources  []*mcp.Resource         `json:"resources,omitempty"`
}

// uncached makes applications ask again, so that a recall takes effect at once.
var uncached = mcp.Cacheable{CacheScope: "private"}

// Server returns the MCP server of the skills.
func (f *Folder) Server() *mcp.Server {
	s := mcp.NewServer(&mcp.Implementation{Name: manifest.SkillsCommand, Version: "1"}, &mcp.ServerOptions{
		Capabilities: &mcp.ServerCapabilities{
			Resources:  &mcp.ResourceCapabilities{},
			Extensions: map[string]any{messages.SkillsExtension: map[string]any{"directoryRead": true}},
		},
	})

	s.AddReceivingMiddleware(f.serveResources)
	handle(s, "skills/list", func(string) *result { return &result{Skills: f.entries} })
	handle(s, "skills/get", f.skill)
	handle(s, "resources/directory/read", f.directory)

	return s
}

// handle adds a method. answer returns nil for an unknown URI.
func handle(s *mcp.Server, method string, answer func(uri string) *result) {
	handler := func(_ context.Context, _ *mcp.ServerSession, p *params) (*result, error) {
		if p == nil {
			p = &params{}
		}

		r := answer(p.URI)
		if r == nil {
			return nil, &jsonrpc.Error{Code: jsonrpc.CodeInvalidParams, Message: method + " found nothing at " + p.URI}
		}

		r.Cacheable = uncached
		r.ResultType = "complete"

		return r, nil
	}

	_ = mcp.AddReceivingCustomMethod(s, method, handler) // It only fails for standard methods.
}

// serveResources replaces the SDK's handlers, which can only read resources that are listed.
func (f *Folder) serveResources(next mcp.MethodHandler) mcp.MethodHandler {
	return func(ctx context.Context, method string, request mcp.Request) (mcp.Result, error) {
		switch r := request.(type) {
		case *mcp.ListResourcesRequest:
			return &mcp.ListResourcesResult{Cacheable: uncached, Resources: f.resources()}, nil
		case *mcp.ReadResourceRequest:
			return f.read(r.Params.URI)
		}

		return next(ctx, method, request)
	}
}

// resources returns each SKILL.md, for applications without the extension. Skills with the same name are named by their paths.
func (f *Folder) resources() []*mcp.Resource {
	uses := map[any]int{}
	for _, entry := range f.entries {
		uses[entry.Frontmatter["name"]]++
	}

	var list []*mcp.Resource

	for _, entry := range f.entries {
		skill := entry.Capability()

		name := path.Base(skill.Name)
		if uses[name] > 1 {
			name = skill.Name
		}

		list = append(list, &mcp.Resource{URI: skill.URI, Name: name, Description: skill.Description, MIMEType: markdown})
	}

	return list
}

func (f *Folder) read(uri string) (mcp.Result, error) {
	name, known := f.paths[uri]
	if !known {
		return nil, mcp.ResourceNotFoundError(uri)
	}

	content, err := f.content(name)
	if err != nil {
		return nil, err
	}

	file := &mcp.ResourceContents{URI: uri, MIMEType: http.DetectContentType(content)}
	if path.Ext(name) == ".md" {
		file.MIMEType = markdown
	}

	if len(content) > 0 && utf8.Valid(content) { // The SDK omits an empty text, but not an empty blob.
		file.Text = string(content)
	} else {
		file.Blob = content
	}

	return &mcp.ReadResourceResult{Cacheable: uncached, Contents: []*mcp.ResourceContents{file}}, nil
}

func (f *Folder) skill(uri string) *result {
	for _, entry := range f.entries {
		if entry.URI == uri {
			return &result{Skill: &entry}
		}
	}

	return nil
}

func (f *Folder) directory(uri string) *result {
	var children []*mcp.Resource

	for _, file := range slices.Sorted(maps.Keys(f.paths)) {
		rest, inside := strings.CutPrefix(file, uri+"/")
		if !inside {
			continue
		}

		name, _, nested := strings.Cut(rest, "/")

		child := &mcp.Resource{URI: uri + "/" + name, Name: name}
		if nested {
			child.MIMEType = "inode/directory"
		}

		children = append(children, child)
	}

	if len(children) == 0 {
		return nil
	}

	return &result{Resources: slices.CompactFunc(children, func(a, b *mcp.Resource) bool { return a.URI == b.URI })}
}
