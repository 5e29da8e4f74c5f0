package wire

import (
	"context"
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Deployment changes a hosted endpoint. What it omits stays as it is.
type Deployment struct {
	Project  *EndpointProject `json:"project,omitempty" doc:"Makes a new revision from a project."`
	Servers  []string         `json:"servers,omitempty" maxItems:"200" example:"[\"@acme/postgres\"]" doc:"Makes a new revision from servers of this hub instead."`
	Revision int              `json:"revision,omitempty" minimum:"0" example:"2" doc:"Returns to a stored revision instead."`
	Teams    []string         `json:"teams,omitzero" required:"false" maxItems:"100" example:"[\"backend\"]" doc:"The teams that may use it besides the owners. With an empty list, all members may."`
	Hosts    []string         `json:"hosts,omitzero" required:"false" maxItems:"100" example:"[\"*.db.acme.example:5432\"]" doc:"The hosts that the values of members may name."`
}

// EndpointProject has the files of a project for a hosted endpoint.
type EndpointProject struct {
	Manifest    string              `json:"manifest" example:"{}" doc:"Text of mcp.json."`
	Lockfile    string              `json:"lockfile" example:"{}" doc:"Text of mcpm-lock.json."`
	Permissions map[string][]string `json:"permissions,omitempty" example:"{\"@acme/postgres\":[\"subprocess\"]}" doc:"What mcpm allow has added, by server."`
}

// Endpoint is a project that a hub serves as one MCP server.
type Endpoint struct {
	Name     string   `json:"name" example:"@acme/office" doc:"Name of the endpoint."`
	URL      string   `json:"url" example:"https://hub.example.com/connect/acme/office" doc:"What members paste into an AI application."`
	Page     string   `json:"page" example:"https://hub.example.com/endpoints/acme/office" doc:"Where members connect their accounts."`
	Revision int      `json:"revision" example:"3" doc:"The revision that is served."`
	Servers  []string `json:"servers" example:"[\"@acme/postgres 1.2.0\"]" doc:"Its servers, with their versions."`
	Teams    []string `json:"teams,omitempty" example:"[\"backend\"]" doc:"The teams that may use it besides the owners. Without any, all members may."`
	Hosts    []string `json:"hosts,omitempty" example:"[\"*.db.acme.example:5432\"]" doc:"The hosts that the values of members may name."`
}

// Audience says who may use the endpoint.
func (e Endpoint) Audience() string {
	scope, _, _ := strings.Cut(e.Name, "/")
	if len(e.Teams) == 0 {
		return "everyone in " + scope
	}

	return core.List(e.Teams) + ", and the owners of " + scope
}

// Endpoints is a list of hosted endpoints.
type Endpoints struct {
	Endpoints []Endpoint `json:"endpoints" doc:"All endpoints that you may use."`
}

// ConnectPrefix is the start of the path of each hosted endpoint.
const ConnectPrefix = "/connect/"

// EndpointAt returns the name of the hosted endpoint that has a URL, or "". hub is the URL of the hub.
func EndpointAt(hub, address string) core.Name {
	rest, found := strings.CutPrefix(address, hub+ConnectPrefix)
	if !found {
		return ""
	}

	name, err := core.ParseName("@" + rest)
	if err != nil {
		return ""
	}

	return name
}

func endpointPath(name core.Name) []string {
	return append([]string{"endpoints"}, strings.Split(string(name), "/")...)
}

// Endpoints lists the hosted endpoints that the user may use.
func (c *Client) Endpoints(ctx context.Context) (*Endpoints, error) {
	out := &Endpoints{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"endpoints"}}, out)
}

// Endpoint returns a hosted endpoint.
func (c *Client) Endpoint(ctx context.Context, name core.Name) (*Endpoint, error) {
	out := &Endpoint{}
	return out, c.do(ctx, call{method: http.MethodGet, path: endpointPath(name)}, out)
}

// Deploy creates or changes a hosted endpoint. It returns nil if the hub is still installing the servers, and must be asked again.
func (c *Client) Deploy(ctx context.Context, name core.Name, d Deployment) (*Endpoint, error) {
	out := &Endpoint{}

	err := c.do(ctx, call{method: http.MethodPost, path: endpointPath(name), in: d}, out)
	if err != nil {
		return nil, err
	}

	if out.Revision == 0 {
		return nil, nil
	}

	return out, nil
}

// DeleteEndpoint deletes a hosted endpoint, with the secrets and files of its members.
func (c *Client) DeleteEndpoint(ctx context.Context, name core.Name) error {
	return c.do(ctx, call{method: http.MethodDelete, path: endpointPath(name)}, nil)
}
