package core

import (
	"context"
	"time"
)

// Accounts stores accounts. Every method is one atomic step.
type Accounts interface {
	// Account returns an account by ID, name, or email, ignoring case. It fails with NotFound if there is none.
	Account(ctx context.Context, ref string) (*Account, error)

	// Accounts returns one page of accounts, by name. It fails with Invalid if q has no limit.
	Accounts(ctx context.Context, q AccountQuery) ([]*Account, error)

	// CountAccounts returns the number of accounts on all pages of a query.
	CountAccounts(ctx context.Context, q AccountQuery) (int, error)

	// CreateAccount stores a new account with its own namespace, and appends ev. It fails with Exists if the name,
	// email, or namespace is taken.
	CreateAccount(ctx context.Context, a *Account, ev Event) error

	// UpdateAccount stores the role, password hash, email, and disabled state of an account, and appends ev. Disabling
	// an account deletes its tokens; a new password hash deletes its refresh tokens. It fails with NotFound if there is
	// no such account.
	UpdateAccount(ctx context.Context, a *Account, ev Event) error

	// AccountEvents returns at most limit events by or about an account, the newest first.
	AccountEvents(ctx context.Context, id string, limit int) ([]Event, error)
}

// AccountQuery selects accounts. An empty field selects all of them.
type AccountQuery struct {
	Role     Role
	Enabled  bool   // Enabled leaves out disabled accounts.
	Disabled bool   // Disabled leaves out the others.
	Text     string // Text is a part of "NAME EMAIL ROLE", where the role of a disabled account is "disabled".

	After  string // After is the name of the last account on the previous page.
	Offset int
	Limit  int
}

// Settings stores small secrets and state of the hub itself, such as its signing key.
type Settings interface {
	// Setting returns a value. It fails with NotFound if it was never set.
	Setting(ctx context.Context, key string) ([]byte, error)

	// SetSettingOnce stores a value if there is none yet, and returns the stored one.
	SetSettingOnce(ctx context.Context, key string, value []byte) ([]byte, error)

	// SetSetting stores a value and replaces an existing one.
	SetSetting(ctx context.Context, key string, value []byte) error

	// SwapSetting replaces old by value. If the stored value is not old, it changes nothing and returns false.
	SwapSetting(ctx context.Context, key string, old, value []byte) (bool, error)
}

// KeyExpiry finds the API keys whose owners need a warning.
type KeyExpiry interface {
	// ExpiringKeys returns the API keys of all accounts that expire after one time, and not after another.
	ExpiringKeys(ctx context.Context, after, until time.Time) ([]*Token, error)
}
