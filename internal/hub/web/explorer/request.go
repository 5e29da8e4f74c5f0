package explorer

import (
	"fmt"
	"strings"

	"github.com/a-h/templ"
)

// sendable reports whether a browser can send the request with the form.
func (o *Operation) sendable() bool {
	if o.RequestBody == nil {
		return true
	}

	_, ok := o.RequestBody.Content["application/json"]

	return ok
}

// choices returns the values of a parameter that has few, or nil.
func (p Parameter) choices() []string {
	if p.Schema.kind() == "boolean" {
		return []string{"true", "false"}
	}

	var out []string
	for _, v := range p.Schema.Enum {
		out = append(out, fmt.Sprint(v))
	}

	return out
}

// initial returns the text with which the field of a parameter starts.
func (p Parameter) initial() string {
	if !p.Required || len(p.Schema.Examples) == 0 {
		return ""
	}

	return strings.NewReplacer("%40", "@", "%2F", "/").Replace(fmt.Sprint(p.Schema.Examples[0]))
}

func described(p Parameter) templ.Attributes {
	if p.Description == "" {
		return nil
	}

	return templ.Attributes{"aria-describedby": "p-" + p.Name + "-help"}
}

// curl is a command that sends the request with its required values.
func (v *View) curl() string {
	path := v.Operation.Path

	for _, p := range v.Operation.Parameters {
		if example := p.initial(); p.In == "path" && example != "" {
			path = strings.ReplaceAll(path, "{"+p.Name+"}", strings.NewReplacer("@", "%40", "/", "%2F").Replace(example))
		}
	}

	line := "curl "
	if v.Operation.Method != "GET" {
		line += "-X " + v.Operation.Method + " "
	}

	if len(v.Operation.Security) > 0 {
		line += `-H "Authorization: Bearer $MCPM_TOKEN" `
	}

	if v.Operation.RequestBody != nil {
		if _, ok := v.Operation.RequestBody.Content["application/json"]; ok {
			line += "--json @body.json "
		} else if _, ok := v.Operation.RequestBody.Content["multipart/form-data"]; ok {
			line += "-F manifest=@mcp.json -F bundle=@bundle.tgz "
		}
	}

	return line + v.BaseURL + path
}
