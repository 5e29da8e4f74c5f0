package federation

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const githubPrefix = "io.github."

var (
	loginRE       = lazyregexp.New(`^[A-Za-z0-9-]{1,39}$`)
	githubTokenRE = lazyregexp.New(`^[\w.-]{1,1000}$`)
)

// githubAccount is a user or an organization. Logins can be renamed and registered again; IDs cannot.
type githubAccount struct {
	Login string
	ID    int64
}

func (a githubAccount) valid() bool       { return a.ID > 0 && loginRE.MatchString(a.Login) }
func (a githubAccount) namespace() string { return githubPrefix + strings.ToLower(a.Login) }
func (a githubAccount) proof() Proof {
	return Proof{Method: ByGitHub, GitHubID: strconv.FormatInt(a.ID, 10)}
}

// githubAccounts returns the user of an access token, and then the organizations that the user owns.
func (s *Service) githubAccounts(ctx context.Context, token string) ([]githubAccount, error) {
	const pageSize, maxPages = 100, 10

	refused := core.Errorf(core.Invalid, "GitHub does not accept this token").WithHint("use an access token with the scope read:org")
	if !githubTokenRE.MatchString(token) {
		return nil, refused
	}

	var user githubAccount

	switch status, err := getJSON(ctx, s.OperatorHTTP, s.GitHubAPI+"/user", token, &user); {
	case err != nil:
		return nil, err
	case status >= http.StatusInternalServerError:
		return nil, githubFailed(status)
	case !user.valid():
		return nil, refused
	}

	accounts := []githubAccount{user}

	for page := 1; page <= maxPages; page++ {
		var memberships []struct {
			State, Role  string
			Organization githubAccount
		}

		address := fmt.Sprintf("%s/user/memberships/orgs?state=active&per_page=%d&page=%d", s.GitHubAPI, pageSize, page)

		status, err := getJSON(ctx, s.OperatorHTTP, address, token, &memberships)
		if err != nil {
			return nil, err
		}

		if status != http.StatusOK && status != http.StatusForbidden { // A token without read:org still proves its user.
			return nil, githubFailed(status)
		}

		for _, m := range memberships {
			if m.State == "active" && m.Role == "admin" && m.Organization.valid() {
				accounts = append(accounts, m.Organization)
			}
		}

		if len(memberships) < pageSize {
			break
		}
	}

	return accounts, nil
}

func githubFailed(status int) error {
	return core.Errorf(core.Unavailable, "GitHub answered with status %d", status).WithHint("try again later")
}
