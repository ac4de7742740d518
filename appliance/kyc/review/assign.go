package review

import (
	"cmp"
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
	row, p, err := s.assignment(ctx, c, of, assignee)
	if err != nil {
		return nil, err
	}
	e := caseEvent(c, audit.ReviewAssign, row)
	if assignee == "" {
		e.Reason = "withdrawn"
	} else {
		e.Reason = ""
		e.Facts["assignee"] = assignee
	}
	out, err := s.proposeStep(ctx, c, of, command.Type_ASSIGN_CASE, p, idem, e)
	return out, explainAssignment(err)
}

// CheckAssignment returns the error that Assign would return now, so that several cases are assigned all or not at all.
func (s *Service) CheckAssignment(ctx context.Context, c access.Caller, of, assignee string) error {
	row, p, err := s.assignment(ctx, c, of, assignee)
	if err != nil {
		return err
	}
	refusal, err := state.Read(s.store.State, func(v *state.View) (state.Refusal, error) { return v.AssignmentRefusal(row, p, c.Client, s.now(v)) })
	if refusal == state.CaseClosed {
		return s.caseStateError(c, of, command.Type_ASSIGN_CASE, proposal.Refusal(refusal))
	}
	return cmp.Or(err, explainAssignment(proposal.Refusal(refusal)))
}

// assignment checks an assignee, and returns the row of the case with the command that assigns it.
func (s *Service) assignment(ctx context.Context, c access.Caller, of, assignee string) (*command.Case, *command.AssignCase, error) {
	from, err := allowedQueues(c, "")
	if err != nil {
		return nil, nil, err
	}
	row, err := s.loadForTeamwork(ctx, c.Tenant, of)
	if err != nil {
		return nil, nil, err
	}
	if assignee != "" {
		roles, err := s.activeRoles(c.Tenant, assignee)
		if err != nil {
			return nil, nil, err
		}
		if !state.WorksOn(roles, row.Desk) {
			return nil, nil, problem.New(problem.BadValue, "the assignee must be an active user or client who may work on the %s queue", row.Desk).
				WithField("assignee")
		}
		from = slices.DeleteFunc(from, func(queue string) bool { return !state.WorksOn(roles, queue) }) // the case may move meanwhile
	}
	return row, &command.AssignCase{Session: row.Session, Assignee: assignee, Desks: from}, nil
}

func explainAssignment(err error) error {
	if errors.Is(err, proposal.Refusal(state.SamePerson)) { // OwnSession is of the same kind
		return problem.New(problem.SecondPerson, "the assignee has already voted on this case, or has sent its session").WithField("assignee").
			WithAdvice("assign it to another person")
	}
	return err
}

// AddNote adds a note for colleagues to a case, whoever has claimed it.
func (s *Service) AddNote(ctx context.Context, c access.Caller, of, text string, idem *proposal.Idempotency) (*Case, error) {
	p, e, err := s.note(ctx, c, of, text)
	if err != nil {
		return nil, err
	}
	return s.proposeStep(ctx, c, of, command.Type_NOTE_CASE, p, idem, e)
}

// CheckNote returns an error if AddNote would refuse a text, so that a step which comes with a note is not taken without it.
func (s *Service) CheckNote(ctx context.Context, c access.Caller, of, text string) error {
	_, _, err := s.note(ctx, c, of, text)
	return err
}

// note checks a note, and returns the command and the event that add it.
func (s *Service) note(ctx context.Context, c access.Caller, of, text string) (*command.NoteCase, *command.Event, error) {
	row, err := s.loadForTeamwork(ctx, c.Tenant, of)
	if err != nil {
		return nil, nil, err
	}
	if strings.TrimSpace(text) == "" {
		return nil, nil, problem.New(problem.BadValue, "the note is empty").WithField("note")
	}
	if len(row.Comments) >= state.MaxNotes {
		return nil, nil, problem.New(problem.CaseClosed, "the case already has %d notes", state.MaxNotes).WithAdvice("write the note with your decision")
	}
	e := caseEvent(c, audit.ReviewNote, row)
	sealed, err := s.sealNote(e, row, text)
	return &command.NoteCase{Session: row.Session, Note: sealed}, e, err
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
