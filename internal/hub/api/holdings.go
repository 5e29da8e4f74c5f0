package api

import (
	"context"
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/leavers"
)

// Holdings shows and replaces what a person holds, made, or saw.
type Holdings struct {
	Leavers *leavers.Service
}

// HoldingRef is a holding in a path.
type HoldingRef struct {
	Holding string `path:"holding" maxLength:"200" example:"service-key.0198f000" doc:"ID of the holding."`
}

type (
	userHoldingIn struct {
		UserRef
		HoldingRef
	}
	memberHoldingIn struct {
		MemberRef
		HoldingRef
	}
)

func (h *Holdings) routes(api *router) {
	const replacing = "Does what its action says. The old secret stops working immediately, and only this response has the new one."

	register(api, secured(accountOperation("listUserHoldings", "GET /api/v1/users/{user}/holdings", "List what a person holds, made, or saw",
		"Returns what outlasts the account or ends with it, on the whole hub. Requires an administrator.", http.StatusConflict)),
		jsonHandler(func(ctx context.Context, a core.Actor, in *UserRef) (*wire.Holdings, error) {
			return h.Leavers.Holdings(ctx, a, "", in.User)
		}))
	register(api, secured(accountOperation("replaceUserHolding", "POST /api/v1/users/{user}/holdings/{holding}/replace", "Replace what a person made or saw",
		replacing+" Requires an administrator.", http.StatusConflict)),
		jsonHandler(func(ctx context.Context, a core.Actor, in *userHoldingIn) (wire.Replacement, error) {
			secret, err := h.Leavers.Replace(ctx, a, "", in.User, in.Holding)
			return wire.Replacement{Secret: secret}, err
		}))

	register(api, ownersOperation("listMemberHoldings", "GET /api/v1/orgs/{org}/members/{member}/holdings", "List what a member holds, made, or saw",
		"Returns to owners what concerns the organization, also for a former member."),
		jsonHandler(func(ctx context.Context, a core.Actor, in *MemberRef) (*wire.Holdings, error) {
			return h.Leavers.Holdings(ctx, a, in.Org, in.Member)
		}))
	register(api, ownersOperation("replaceMemberHolding", "POST /api/v1/orgs/{org}/members/{member}/holdings/{holding}/replace", "Replace what a member made or saw",
		replacing),
		jsonHandler(func(ctx context.Context, a core.Actor, in *memberHoldingIn) (wire.Replacement, error) {
			secret, err := h.Leavers.Replace(ctx, a, in.Org, in.Member, in.Holding)
			return wire.Replacement{Secret: secret}, err
		}))
}
