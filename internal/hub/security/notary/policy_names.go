package notary

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// FollowRenames extends rules that name a former name of a server or of a publisher to the current name, so that a rename neither
// escapes a rule nor breaks one. It returns the former names of the server.
func (s *Service) FollowRenames(ctx context.Context, parts proof.Parts, name core.Name) ([]string, error) {
	former, err := s.Registry.FormerNames(ctx, string(name))
	if err != nil {
		return nil, err
	}

	for _, p := range (bound{parts: parts}).policies() {
		for _, old := range former {
			if err := s.inherit(ctx, p, core.Name(old), name); err != nil {
				return nil, err
			}
		}

		p.Publishers, err = s.allNamesOf(ctx, p.Publishers)
		if err != nil {
			return nil, err
		}
	}

	return former, nil
}

// inherit makes what a policy says about a former name hold for the current one.
func (s *Service) inherit(ctx context.Context, p *proof.Policy, old, name core.Name) error {
	if len(p.Servers) > 0 && p.Applies(old.String()) {
		p.Servers = append(p.Servers, name.String())
	}

	scope, err := s.Registry.CurrentName(ctx, old.Scope())
	if err != nil {
		return err
	}

	// An exception expresses trust in an owner, so it is not inherited after a transfer to another namespace.
	if !strings.EqualFold(scope, name.Scope()) {
		return nil
	}

	for _, e := range p.Exceptions {
		if about := (proof.Policy{Servers: []string{e.Server}}); about.Applies(old.String()) && !about.Applies(name.String()) {
			e.Server = name.String()
			p.Exceptions = append(p.Exceptions, e)
		}
	}

	return nil
}

// allNamesOf adds the other names of the accounts among publishers. A version keeps the name under which it was uploaded.
func (s *Service) allNamesOf(ctx context.Context, publishers []string) ([]string, error) {
	for _, pattern := range publishers {
		account, ok := strings.CutPrefix(pattern, "@")
		if !ok || strings.ContainsAny(account, "*/") {
			continue
		}

		current, err := s.Registry.CurrentName(ctx, account)
		if err != nil {
			return nil, err
		}

		former, err := s.Registry.FormerNames(ctx, current)
		if err != nil {
			return nil, err
		}

		for _, other := range append(former, current) {
			if !slices.Contains(publishers, "@"+other) {
				publishers = append(publishers, "@"+other)
			}
		}
	}

	return publishers, nil
}
