package api

import (
	"context"
	"errors"
	"log/slog"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
)

// Endpoints manages and serves hosted endpoints.
type Endpoints struct {
	Hosting *hosting.Service
	Log     *slog.Logger
}

// EndpointRef is a hosted endpoint in a path.
type EndpointRef struct {
	Org      string `path:"org" maxLength:"64" example:"acme" doc:"Name of the organization or the account."`
	Endpoint string `path:"endpoint" maxLength:"100" example:"office" doc:"Name of the endpoint."`
}

func (r EndpointRef) name() (core.Name, error) { return core.ParseName("@" + r.Org + "/" + r.Endpoint) }

type deploymentIn struct {
	EndpointRef
	Body wire.Deployment
}

const maxDeployment = 8 << 20

func (h *Endpoints) routes(api *router) {
	const one = " /api/v1/endpoints/{org}/{endpoint}"

	register(api, ownersOperation("listEndpoints", "GET /api/v1/endpoints", "List hosted endpoints", "Returns all that you may use or audit."),
		jsonHandler(func(ctx context.Context, a core.Actor, _ *struct{}) (wire.Endpoints, error) {
			all, err := h.Hosting.Endpoints(ctx, a)
			return wire.Endpoints{Endpoints: all}, err
		}))
	register(api, ownersOperation("getEndpoint", "GET"+one, "Get a hosted endpoint", "Returns its URL and its servers."), jsonHandler(h.get))
	register(api, ownersOperation("deleteEndpoint", "DELETE"+one, "Delete a hosted endpoint",
		"Also deletes the secrets and the saved files of its members. Requires an owner."), h.delete)

	deploy := ownersOperation("deployEndpoint", "POST"+one, "Deploy a hosted endpoint",
		"Creates or changes it. Requires an owner. While the answer has the revision 0, the hub is still installing the servers: send the request again.")
	deploy.MaxBodyBytes = maxDeployment
	register(api, deploy, jsonHandler(h.deploy))

	h.connectRoutes(api)
}

func (h *Endpoints) get(ctx context.Context, a core.Actor, in *EndpointRef) (*wire.Endpoint, error) {
	name, err := in.name()
	if err != nil {
		return nil, err
	}

	return h.Hosting.Endpoint(ctx, a, name)
}

func (h *Endpoints) deploy(ctx context.Context, a core.Actor, in *deploymentIn) (*wire.Endpoint, error) {
	name, err := in.name()
	if err != nil {
		return nil, err
	}

	endpoint, err := h.Hosting.Deploy(ctx, a, name, in.Body)
	if errors.Is(err, hosting.ErrInstalling) {
		return &wire.Endpoint{Name: name.String(), Servers: []string{}}, nil
	}

	return endpoint, err
}

func (h *Endpoints) delete(ctx context.Context, in *EndpointRef) (*struct{}, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	name, err := in.name()
	if err != nil {
		return nil, err
	}

	return nil, h.Hosting.Delete(ctx, actor, name)
}
