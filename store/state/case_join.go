package state

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceJoinedCases is the version from which the screening hits of one person have one case. Each session in
// review keeps its own row, but one that is there only because of a hit is not queued. It follows the leading
// case, and gets its decision.
const sinceJoinedCases = 5

// CaseJoined is the state of a case that is in no queue, because it follows another case of the same person.
const CaseJoined = "joined"

// maxFollowers limits the sessions that one decision settles, which bounds the work of its entry. Any further
// sessions of the person keep their own cases.
const maxFollowers = 256

// IsHitReason reports whether a reason code stands for a screening hit. It is part of the state's hash.
func IsHitReason(code string) bool {
	return code == "screening.hit" || code == "screening.pep" || code == "screening.adverse_media" || code == ReasonSameFace
}

// DecidingCaseID returns the id of the case that decides the session of c.
func DecidingCaseID(c *command.Case) string {
	if c.Follows == "" || c.Separate {
		return CaseID(c.Session)
	}
	return CaseID(c.Follows)
}

// Followers returns the sessions that wait for the decision of a session's case, or that have got it.
func (v *View) Followers(tenant, session string) (ids []string, err error) {
	c, err := v.Case(tenant, session)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := loadFollowers(v, c)
	for _, f := range all {
		ids = append(ids, f.Session)
	}
	return ids, err
}

// SessionsOfPerson returns the ids of the sessions of a subject and of the subjects linked to it.
func SessionsOfPerson(r db.Scanner, tenant, subject string) (ids []string) {
	for _, one := range LinkedSubjects(r, tenant, subject) {
		ids = append(ids, sessionsOfSubject(r, tenant, one)...)
	}
	return ids
}

func sessionsOfSubject(r db.Scanner, tenant, subject string) (ids []string) {
	prefix := append(table.Key(tenant, subject), 0)
	r.Scan(table.SessionsBySubject, prefix, nil, func(k, _ []byte) bool {
		ids = append(ids, string(k[len(prefix):]))
		return true
	})
	return ids
}

// loadCasesOfPerson returns the cases of a subject and of the subjects linked to it.
func loadCasesOfPerson(r db.Scanner, tenant, subject string) (all []*command.Case, err error) {
	for _, id := range SessionsOfPerson(r, tenant, subject) {
		c, err := db.Load[command.Case](r, table.Cases, table.Key(tenant, id))
		if err == nil {
			all = append(all, c)
		} else if !errors.Is(err, ErrNotFound) {
			return nil, err
		}
	}
	return all, nil
}

// loadFollowers returns the cases that wait for the decision of c or, if c is decided, those that have got it.
func loadFollowers(r db.Scanner, c *command.Case) ([]*command.Case, error) {
	if c.Desk != QueueCompliance { // it leads only if it is about an approval, and the sessions of a person may be many
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(c.Tenant, c.Session))
		if s == nil || !hasCustomerCases(r) || !(IsOnFile(s) || s.Past.GetApproved()) {
			return nil, err
		}
	}
	all, err := loadCasesOfPerson(r, c.Tenant, c.Subject)
	return slices.DeleteFunc(all, func(f *command.Case) bool {
		return f.Follows != c.Session || (f.State == CaseDecided) != (c.State == CaseDecided)
	}), err
}

// isOnlyAboutHits reports whether nothing but screening hits and shared findings keeps the session of a case from approval.
func isOnlyAboutHits(r db.Scanner, c *command.Case) (bool, error) {
	if len(c.Reasons) > 0 && !slices.ContainsFunc(c.Reasons, func(code string) bool { return !isSharedReason(code) }) {
		return true, nil
	}
	hits, err := LoadRaisedHits(r, c.Tenant, c.Session)
	return slices.ContainsFunc(hits, (*command.Raised).GetApproved), err
}

// IsOnlyHeldByScreening reports whether a session would be approved if screening had found nothing.
func (v *View) IsOnlyHeldByScreening(s *command.Session) (bool, error) {
	c, err := db.LoadOptional[command.Case](v, table.Cases, table.Key(s.Tenant, s.Id))
	if c == nil || s.State != InReview && s.State != Rejected {
		return false, err
	}
	if votes := Votes(c); s.State == Rejected {
		if c.Follows != "" && !c.Separate { // it was rejected with the person's other case
			return true, nil
		}
		if len(votes) == 0 || votes[len(votes)-1].Reason != ReasonListed {
			return false, nil
		}
	}
	return isOnlyAboutHits(v, c)
}

// follow makes cases that are in no queue follow a leader, which gets their reasons and their urgency.
func (a *applier) follow(leader *command.Case, followers []*command.Case) error {
	for _, f := range followers {
		if err := a.takeOverReasons(leader, f); err != nil {
			return err
		}
		if f.State != CaseJoined || f.Follows != leader.Session {
			if err := a.logCaseEvent(leader.Tenant, a.followerEvent(audit.ReviewJoin, f, leader)); err != nil {
				return err
			}
		}
		f.State, f.Follows = CaseJoined, leader.Session
		if err := a.saveCase(f); err != nil {
			return err
		}
	}
	return a.saveCase(leader)
}

// takeOverReasons gives a leader those reasons of a follower that are about their customer, and its urgency.
func (a *applier) takeOverReasons(leader, f *command.Case) error {
	isShown, triage := IsHitReason, f.Triage
	if hasCustomerCases(a) {
		if len(f.Reasons) == 0 {
			return nil
		}
		isShown = isCustomerReason
		triage = proto.CloneOf(f.Triage)
		triage.Desk = f.Desk
	}

	for _, code := range f.Reasons {
		if !isShown(code) || slices.Contains(leader.Reasons, code) {
			continue
		}
		leader.Reasons = append(leader.Reasons, code)
		if !IsHitReason(code) { // the judgement of an alert voids them
			a.voidVotes(leader)
		}
	}
	leader.Triage.Second = leader.Triage.Second || triage.Second
	return a.raiseUrgency(leader, triage)
}

// passToLeader gives the case that c follows, if any, the reasons and the urgency that c has gained.
func (a *applier) passToLeader(c *command.Case) error {
	if c.State != CaseJoined {
		return nil
	}
	leader, err := db.Load[command.Case](a, table.Cases, table.Key(c.Tenant, c.Follows))
	if errors.Is(err, ErrNotFound) { // the person is being erased
		return nil
	}
	if err != nil {
		return err
	}
	return a.follow(leader, []*command.Case{c})
}

func (a *applier) followerEvent(action audit.Action, f, leader *command.Case) *command.Event {
	return &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(action),
		ObjectType: "case",
		ObjectId:   CaseID(f.Session),
		Subject:    f.Subject,
		Result:     string(audit.OK),
		Facts:      map[string]string{"session": f.Session, "case": CaseID(leader.Session)},
	}
}

// logCaseEvent logs e after the command's own events. A TICK has none, and serves all tenants.
func (a *applier) logCaseEvent(tenant string, e *command.Event) (err error) {
	if a.Type == command.Type_TICK {
		_, err = eventlog.Append(&a.Context, tenant, e)
	} else {
		a.Events = append(a.Events, e)
	}
	return err
}

// hasLeader reports whether a joined case follows an undecided case of the same person. An erasure
// in progress may have deleted it.
func (c *checker) hasLeader(f *command.Case) bool {
	u := rule.LoadOrNil[command.Subject](c, table.Subjects, f.Tenant, f.Subject)
	leader := rule.LoadOrNil[command.Case](c, table.Cases, f.Tenant, f.Follows)
	if leader == nil {
		return u != nil && rule.LoadOrNil[command.Subject](c, table.Subjects, f.Tenant, PersonID(u)).GetErasedNs() != 0
	}
	return (leader.State == CaseOpen || leader.State == CaseWaiting) && (leader.Desk == QueueCompliance || hasCustomerCases(c)) &&
		slices.Contains(LinkedSubjects(c, f.Tenant, f.Subject), leader.Subject)
}
