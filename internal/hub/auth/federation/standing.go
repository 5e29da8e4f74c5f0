package federation

import (
	"cmp"
	"context"
	"log/slog"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// jobPrefix stands before the ID of a publisher in the ID of its jobs.
const jobPrefix = core.GuestPrefix + "job:"

// inForce fails with Forbidden unless a publisher could be added again by the person who added it.
func (s *Service) inForce(ctx context.Context, row *core.Row[Publisher]) (err error) {
	p := &row.Value
	ended := func(why any) error {
		return core.Errorf(core.Forbidden, "the trusted publisher that %s added no longer works: %v", p.AddedBy, why).
			WithHint("an owner can add it again at %s/account/publishing", s.BaseURL)
	}

	if ok, err := s.canStillManage(ctx, row.Owner, p.Server.Scope()); err != nil {
		return err
	} else if !ok {
		return ended("its server has another owner, or the owner is disabled or banned")
	}

	if issuer, err := s.issuer(ctx, p.Server.Scope(), p.Issuer.URL); err != nil {
		return err
	} else if issuer == nil {
		return ended("its issuer was removed")
	}

	by, err := s.adderOf(ctx, p)
	if err != nil {
		return err
	}

	if err = s.Registry.Entitled(ctx, by, core.MayManage, string(p.Server)); core.KindOf(err) == core.Forbidden {
		return ended(err)
	}

	return err
}

// guestInForce fails with Forbidden if the publisher of a CI job, or the owner of a namespace, can no longer admit a guest.
func (s *Service) guestInForce(ctx context.Context, id string, grants []core.Grant) error {
	if key, isJob := strings.CutPrefix(id, jobPrefix); isJob {
		row, err := publisherTable(s).Get(ctx, key)
		if core.KindOf(err) == core.NotFound {
			return core.Errorf(core.Forbidden, "the trusted publisher was removed")
		}

		if err == nil {
			err = s.refreshServer(ctx, &row.Value)
		}

		if err != nil {
			return err
		}

		return s.inForce(ctx, row)
	}

	for _, g := range grants {
		namespace, _, _ := strings.Cut(strings.TrimSuffix(g.Target, ".*"), "/")

		owner, err := s.ownerOf(ctx, namespace)
		if err != nil {
			return err
		}

		if owner == "" {
			continue
		}

		if ok, err := s.canStillManage(ctx, owner, namespace); err != nil || !ok {
			return cmp.Or(err, error(core.Errorf(core.Forbidden, "the owner of %s is disabled or banned", Shown(namespace))))
		}
	}

	return nil
}

// WarnOfPublishers logs the publishers that no longer work.
func (s *Service) WarnOfPublishers(ctx context.Context, log *slog.Logger) error {
	for row, err := range publisherTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return err
		}

		if err := s.refreshServer(ctx, &row.Value); err != nil {
			return err
		}

		if owner, err := s.ownerOf(ctx, row.Value.Server.Scope()); err != nil {
			return err
		} else if owner != row.Owner { // The namespace was transferred, which ends its publishers by design, so no warning is needed.
			continue
		}

		err := s.inForce(ctx, row)
		switch {
		case core.KindOf(err) == core.Forbidden:
			log.WarnContext(ctx, "a trusted publisher no longer works", "server", row.Value.Server.String(), "source", row.Value.Source(), "cause", err.Error(),
				"fix", "an owner checks what it published, and removes it or adds it again at "+s.BaseURL+"/account/publishing")
		case err != nil:
			return err
		}
	}

	return nil
}

// PublishersAddedBy returns the trusted publishers that an account added. The caller checks permissions.
func (s *Service) PublishersAddedBy(ctx context.Context, accountID string) (all []*Publisher, _ error) {
	for row, err := range publisherTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		by, err := s.adderOf(ctx, &row.Value)
		if err != nil {
			return nil, err
		}

		if by != accountID {
			continue
		}

		if err := s.refreshServer(ctx, &row.Value); err != nil {
			return nil, err
		}

		all = append(all, &row.Value)
	}

	return all, nil
}

// adderOf returns the ID of the account that added a publisher. Earlier releases only stored its name.
func (s *Service) adderOf(ctx context.Context, p *Publisher) (string, error) {
	if p.AddedByID != "" {
		return p.AddedByID, nil
	}

	return s.Registry.FormerActor(ctx, p.AddedBy, p.AddedAt)
}
