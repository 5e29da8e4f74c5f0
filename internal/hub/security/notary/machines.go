package notary

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Each machine makes up its own code, and sends it along with the enrollment code. The hub stores it while the enrollment code is
// valid, and recognizes the machine by it after that code was replaced.

// ActionMachineDisconnected is the event of a machine whose own code was ended.
const ActionMachineDisconnected = "configuration.machine_disconnected"

const (
	maxMachineCodes = 100_000 // maxMachineCodes is the limit for one authority. Each CI job may add one.
	machineSilence  = 90 * 24 * time.Hour
)

type machineCode struct {
	Enrollment string    `json:"enrollment"` // Enrollment is the digest of the code with which the machine enrolled.
	Generation int       `json:"generation,omitempty"`
	Person     string    `json:"person,omitempty"` // Person is the ID of the last account that was signed in there.
	Day        time.Time `json:"day"`              // Day is the day of its last request.
}

func machineCodeTable(s *Service) core.Table[machineCode] {
	return core.Table[machineCode]{Store: s.Store, Kind: "enrolled machine", Name: "machine_codes", Columns: func(m machineCode) core.Columns {
		return core.Columns{"person": m.Person}
	}}
}

// IssueToMachine is IssueConfiguration for a machine that may have its own code.
func (s *Service) IssueToMachine(ctx context.Context, actor core.Actor, code, own proof.Code) ([]byte, error) {
	if own.Origin() == "" {
		return s.IssueConfiguration(ctx, actor, code)
	}

	d, err := s.enrolledWith(ctx, code)
	if core.KindOf(err) == core.NotFound {
		d, err = s.enrolledEarlier(ctx, code, own)
	}

	if err != nil {
		return nil, err
	}

	stored, err := s.noteMachine(ctx, actor, d, code, own)
	if err != nil { // A machine must get its rules even while the database takes no writes.
		s.Log.WarnContext(ctx, "could not store the code of an enrolled machine", "error", err)
	}

	if !stored {
		return s.issue(ctx, actor, d, code, "")
	}

	return s.issue(ctx, actor, d, code, own.Digest())
}

// enrolledEarlier returns the rules of a machine that enrolled with a code before it was replaced. It must be the same code: otherwise,
// a machine could have one organization's rules signed for the code of another.
func (s *Service) enrolledEarlier(ctx context.Context, code, own proof.Code) (*Draft, error) {
	d, machine, err := s.machineWith(ctx, own)
	if err != nil {
		return nil, err
	}

	if machine.Enrollment != code.Digest() {
		return nil, unknownCodeError()
	}

	return d, nil
}

func (s *Service) machineWith(ctx context.Context, own proof.Code) (*Draft, *machineCode, error) {
	row, err := machineCodeTable(s).Get(ctx, own.Digest())
	if core.KindOf(err) == core.NotFound {
		return nil, nil, unknownCodeError()
	}

	if err != nil {
		return nil, nil, err
	}

	d, err := s.loadWith(ctx, row.Owner)
	if err != nil {
		return nil, nil, err
	}

	if row.Value.Generation != d.row.Value.Generation {
		return nil, nil, unknownCodeError()
	}

	return d, &row.Value, nil
}

// noteMachine stores or extends a machine's own code, and reports whether the hub has it.
func (s *Service) noteMachine(ctx context.Context, actor core.Actor, d *Draft, code, own proof.Code) (bool, error) {
	row, err := machineCodeTable(s).GetOrNew(ctx, own.Digest())
	if err != nil {
		return false, err
	}

	known := row.Revision > 0
	if known && row.Value.Enrollment != code.Digest() {
		return false, nil
	}

	next := machineCode{Enrollment: code.Digest(), Generation: d.row.Value.Generation, Day: core.DayOf(s.Now())}
	next.Person = cmp.Or(actor.AccountID, row.Value.Person)

	if known && next.Person == row.Value.Person && next.Day.Equal(row.Value.Day) {
		return true, nil
	}

	if !known {
		n, err := machineCodeTable(s).Count(ctx, core.Query{Owner: d.Authority.Key})
		if err != nil {
			return false, err
		}

		if n >= maxMachineCodes {
			return false, core.Errorf(core.Conflict, "%s has %d enrolled machines, which is the limit", d.Authority.Source(), n)
		}
	}

	row.Owner = d.Authority.Key
	row.Value = next
	row.ExpiresAt = s.Now().Add(machineSilence)

	err = machineCodeTable(s).Save(ctx, row, core.Event{})
	if err != nil && !core.LostRace(err) {
		return known, err
	}

	return true, nil
}

// EnrolledMachine is a machine on which a person was signed in.
type EnrolledMachine struct {
	ID           string
	AccountID    string
	Authority    Authority
	Since, Day   time.Time
	KnowsTheCode bool // KnowsTheCode reports whether it has the current enrollment code, so that it cannot be disconnected.
}

// ShortID tells machines apart, since a machine enrolls without its host name.
func (m EnrolledMachine) ShortID() string {
	return fmt.Sprintf("%.8s", strings.TrimPrefix(m.ID, "sha256:"))
}

// MachinesOf returns the machines of an account. The caller checks permissions.
func (s *Service) MachinesOf(ctx context.Context, accountID string) (all []EnrolledMachine, _ error) {
	for row, err := range machineCodeTable(s).All(ctx, core.Query{Where: core.Columns{"person": accountID}}) {
		if err != nil {
			return nil, err
		}

		d, err := s.loadWith(ctx, row.Owner)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		if row.Value.Generation == d.row.Value.Generation {
			all = append(all, EnrolledMachine{
				ID:           row.Key,
				AccountID:    accountID,
				Authority:    d.Authority,
				Since:        row.CreatedAt,
				Day:          row.Value.Day,
				KnowsTheCode: row.Value.Enrollment == d.row.Value.Code.Digest(),
			})
		}
	}

	return all, nil
}

// Disconnect ends the own code of a machine.
func (s *Service) Disconnect(ctx context.Context, actor core.Actor, m EnrolledMachine) error {
	if _, err := s.Authority(ctx, actor, core.MayManage, m.Authority.Namespace); err != nil {
		return err
	}

	details := map[string]string{"machine": m.ShortID()}

	user, err := s.Store.Account(ctx, m.AccountID)
	if err == nil {
		details["user"] = user.Name
	} else if core.KindOf(err) != core.NotFound {
		return err
	}

	ev := actor.Event(ActionMachineDisconnected, m.Authority.Subject(), m.Authority.Source())
	ev.After = core.JSON(details)

	_, err = machineCodeTable(s).Take(ctx, m.ID, ev)

	return err
}
