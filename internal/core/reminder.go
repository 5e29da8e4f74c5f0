package core

import (
	"context"
	"time"
)

// Audience is who is responsible for something.
type Audience struct {
	Account string // Account is the ID of one person.

	// Target is a namespace or a server, whose holders of Permission are responsible. If it has none, the administrators are.
	Target     string
	Permission Permission

	Admins bool
}

// Responsible returns the holders of a permission for a target, or the administrators for "".
func Responsible(p Permission, target string) Audience {
	return Audience{Target: target, Permission: p, Admins: target == ""}
}

// Reminder asks those who are responsible to act. Each of them gets it once for each ID.
type Reminder struct {
	ID    string
	To    Audience
	Title string
	Text  string
	Path  string // Path is the page on which to act.
}

// Deadline is something that expires. Its title is only the subject of a sentence, such as "The SCIM token of okta".
type Deadline struct {
	Reminder
	At time.Time

	Routine bool // Routine is for what lasts only about a week, so that an early reminder would always be due.
	Lasting bool // Lasting repeats the reminder each week after At.
}

// Deadlines returns what expires soon. It may leave out what expires after a time.
type Deadlines func(ctx context.Context, until time.Time) ([]Deadline, error)

// EndOfDay returns when a day such as 2027-03-31 ends in UTC, or the zero time for another text.
func EndOfDay(day string) time.Time {
	start, err := time.Parse(time.DateOnly, day)
	if err != nil {
		return time.Time{}
	}

	return start.AddDate(0, 0, 1).Add(-time.Second)
}

// RecordKeys finds rows of the shared table whose owners are unknown.
type RecordKeys interface {
	// KeysOfKind returns the keys of the records of a kind, sorted. It is for kinds with few records.
	KeysOfKind(ctx context.Context, kind string) ([]string, error)
}
