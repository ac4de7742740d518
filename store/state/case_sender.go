package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// noteSender records that the actor has had a hand in a session, and so has no vote on its case.
func (a *applier) noteSender(s *command.Session) {
	if hasSafeDefaults(a) && isPerson(a.Actor) && !isSender(s, a.Actor.Id) {
		s.OtherSenders = append(s.OtherSenders, a.Actor.Id)
	}
}

// isSender reports whether a client or user has created a session, or added to it. Importing a record is not sending.
func isSender(s *command.Session, id string) bool {
	return id != "" && !IsMonitoring(s) && (s.CreatedBy == id || slices.Contains(s.OtherSenders, id))
}

// HasSent reports whether a client or user has no vote on a case, because they have sent its session or one with a reason that follows it.
func (v *View) HasSent(c *command.Case, id string) (bool, error) { return hasSent(v, c, id) }

func hasSent(r db.Scanner, c *command.Case, id string) (bool, error) {
	if !hasSafeDefaults(r) {
		return false, nil
	}
	followers, err := loadFollowers(r, c)
	if err != nil {
		return false, err
	}
	all := append(slices.DeleteFunc(followers, func(f *command.Case) bool { return len(f.Reasons) == 0 }), c) // nothing is decided about those

	for _, one := range all {
		s, err := db.Load[command.Session](r, table.Sessions, table.Key(one.Tenant, one.Session))
		if err != nil {
			return false, err
		}
		if isSender(s, id) {
			return true, nil
		}
	}
	return false, nil
}

// refuseSender refuses a client or user who has no vote on a case.
func (a *applier) refuseSender(c *command.Case, id string) error {
	is, err := hasSent(a, c, id)
	if is {
		return rule.Refuse(OwnSession)
	}
	return err
}
