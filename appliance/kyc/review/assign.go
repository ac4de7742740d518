package review

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Comment is a note that was added to a case without a decision.
type Comment struct {
	By, Text string
	At       time.Time
}

// Assign asks a user or client to take an open case, or withdraws the assignment if assignee is "".
func (s *Service) Assign(ctx context.Context, c access.Caller, of, assignee string, idem *proposal.Idempotency) (*Case, error) {
	from, err := allowedQueues(c, "")
	if err != nil {
		return nil, err
	}
	row, err := s.loadForTeamwork(ctx, c.Tenant, of)
	if err != nil {
		return nil, err
	}
	e := caseEvent(c, audit.ReviewAssign, row)
	if e.Reason = "withdrawn"; assignee != "" {
		roles, err := s.activeRoles(c.Tenant, assignee)
		if err != nil {
			return nil, err
		}
		if !state.WorksOn(roles, row.Desk) {
			return nil, problem.New(problem.BadValue, "the assignee must be an active user or client who may work on the %s queue", row.Desk).
				WithField("assignee")
		}
		from = slices.DeleteFunc(from, func(queue string) bool { return !state.WorksOn(roles, queue) }) // the case may move meanwhile
		e.Reason, e.Facts["assignee"] = "", assignee
	}
	out, err := s.proposeStep(ctx, c, of, command.Type_ASSIGN_CASE, &command.AssignCase{Session: row.Session, Assignee: assignee, Desks: from}, idem, e)
	if errors.Is(err, proposal.Refusal(state.SamePerson)) { // OwnSession is of the same kind
		return nil, problem.New(problem.SecondPerson, "the assignee has already voted on this case, or has sent its session").WithField("assignee").
			WithAdvice("assign it to somebody else")
	}
	return out, err
}

// AddNote adds a note for colleagues to a case, whoever has claimed it.
func (s *Service) AddNote(ctx context.Context, c access.Caller, of, text string, idem *proposal.Idempotency) (*Case, error) {
	row, err := s.loadForTeamwork(ctx, c.Tenant, of)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(text) == "" {
		return nil, problem.New(problem.BadValue, "the note is empty").WithField("note")
	}
	if len(row.Comments) >= state.MaxNotes {
		return nil, problem.New(problem.CaseClosed, "the case already has %d notes", state.MaxNotes).WithAdvice("write the note with your decision")
	}
	e := caseEvent(c, audit.ReviewNote, row)
	sealed, err := s.sealNote(e, row, text)
	if err != nil {
		return nil, err
	}
	return s.proposeStep(ctx, c, of, command.Type_NOTE_CASE, &command.NoteCase{Session: row.Session, Note: sealed}, idem, e)
}

// loadForTeamwork returns the row of a case that is to be assigned or given a note.
func (s *Service) loadForTeamwork(ctx context.Context, tenant, of string) (*command.Case, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, _, err := s.loadCase(tenant, of)
	return row, err
}

// activeRoles returns the roles of a user or client, or none if it is unknown, disabled or revoked.
func (s *Service) activeRoles(tenant, who string) (roles []string, err error) {
	err = s.store.State.View(func(v *state.View) error {
		if id.Check(id.User, who) == nil {
			u, err := v.User(tenant, who)
			if u.GetDisabledNs() == 0 {
				roles = u.GetRoles()
			}
			return err
		}
		if id.Check(id.Client, who) != nil {
			return nil
		}
		client, err := v.Client(tenant, who)
		if client.GetRevokedNs() == 0 {
			roles = client.GetRoles()
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return roles, err
}

// Colleagues returns the IDs of the active users who may work on a queue.
func (s *Service) Colleagues(tenant, queue string) (all []string, err error) {
	err = s.store.State.View(func(v *state.View) error {
		for after := ""; ; {
			rows, err := v.Users(tenant, after, scanBatch)
			if err != nil || len(rows) == 0 {
				return err
			}
			for _, u := range rows {
				if after = u.Id; u.DisabledNs == 0 && state.WorksOn(u.Roles, queue) {
					all = append(all, u.Id)
				}
			}
		}
	})
	return all, err
}

// openComments decrypts the notes that were added without a decision.
func openComments(u *keys.Subject, row *command.Case) (all []Comment, err error) {
	for _, one := range row.Comments {
		text, err := u.Open(notePlace(row), one.Note)
		if err != nil {
			return nil, err
		}
		all = append(all, Comment{By: one.By.GetId(), At: time.Unix(0, one.AtNs).UTC(), Text: string(text)})
	}
	return all, nil
}
