package console

import (
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/state"
	"gatehouse/ui"
)

func (v *requestContext) claimCase() error {
	c, err := v.Reviews.Claim(v.ctx(), v.who, v.r.PathValue("case"), v.idem)
	if err != nil {
		return err
	}
	v.keepInput()
	return v.redirect("/console/cases/" + c.ID)
}

func (v *requestContext) releaseCase() error {
	if _, err := v.Reviews.Release(v.ctx(), v.who, v.r.PathValue("case"), v.idem); err != nil {
		return err
	}
	v.keepInput()
	return v.redirect("/console/queue", "done", "released")
}

func (v *requestContext) reopenCase() error { return v.reopen(v.Reviews.Reopen, "reopened") }

func (v *requestContext) correctCase() error { return v.reopen(v.Reviews.Correct, "correcting") }

// reopen gives a decided session a case again, and claims that if the form says so. Staff must say why. The API's note is optional,
// because released programs send none.
func (v *requestContext) reopen(do func(context.Context, access.Caller, string, string, *proposal.Idempotency) (*review.Case, error), done string) error {
	if err := records.CheckReason("note", v.typed("note")); err != nil {
		return err
	}
	c, err := do(v.ctx(), v.who, v.r.PathValue("case"), v.typed("note"), v.idem)
	if err != nil {
		return err
	}

	if v.r.PostForm.Get("then") == "take" {
		_, _ = v.Reviews.Claim(v.ctx(), v.who.Unconditional(), c.ID, nil) // if that fails, the page says who has it, or offers it
	}
	v.keepInput("note")
	return v.redirect("/console/cases/"+c.ID, "done", done)
}

func (v *requestContext) withdrawVote() error {
	c, err := v.Reviews.WithdrawVote(v.ctx(), v.who, v.r.PathValue("case"), v.idem)
	if err != nil {
		return err
	}
	v.keepInput()
	return v.redirect("/console/cases/"+c.ID, "done", "vote-withdrawn")
}

// enterIdentity records and screens the identity that the user has typed.
func (v *requestContext) enterIdentity() error {
	of := v.r.PathValue("case")
	typed := records.Identity{Name: v.typed("name"), Birth: directory.ISODate(v.typed("birth_date")), Number: v.typed("document_number")}
	if err := v.checkTypedNote(of); err != nil {
		return err
	}
	c, err := whileClaimed(v, of, func() (*review.Case, error) { return v.Reviews.EnterIdentity(v.ctx(), v.who, of, typed, v.idem) })
	switch {
	case err != nil:
		return err
	case c.Desk == state.QueueCompliance && !v.who.HasRole(access.Compliance):
		if err := v.saveTypedNote(of); err != nil {
			return err
		}
		v.keepInput(append(identityFields(), "note")...)
		return v.redirect("/console/queue", "done", escalate, "case", of)
	}
	v.keepInput(identityFields()...)
	return v.back("identified", nil)
}

func identityFields() []string { return []string{"name", "birth_date", "document_number"} }

// checkTypedNote returns the error that saveTypedNote would, before the step that the note goes with.
func (v *requestContext) checkTypedNote(of string) error {
	if v.typed("note") == "" {
		return nil
	}
	return v.Reviews.CheckNote(v.ctx(), v.who, of, v.r.PostForm.Get("note"))
}

// saveTypedNote saves the note of the decision's form, if there is one, when the case leaves the user's hands.
func (v *requestContext) saveTypedNote(of string) error {
	note := v.r.PostForm.Get("note")
	if strings.TrimSpace(note) == "" {
		return nil
	}
	idem, err := v.stepKey("note")
	if err == nil {
		_, err = v.Reviews.AddNote(v.ctx(), v.who.Unconditional(), of, note, idem)
	}
	return err
}

// noteCase saves the note of the decision's form without deciding.
func (v *requestContext) noteCase() error {
	c, err := v.Reviews.AddNote(v.ctx(), v.who, v.r.PathValue("case"), v.r.PostForm.Get("note"), v.idem)
	if err != nil {
		return err
	}
	v.keepInput("note")
	return v.redirect("/console/cases/"+c.ID, "done", "noted")
}

// addAssignees adds the colleagues to whom the user can assign a case.
func (v *requestContext) addAssignees(p *ui.Case, c *review.Case) error {
	if c.State != state.CaseOpen || !v.worksOn(c) {
		return nil
	}
	all, err := v.Reviews.Colleagues(v.who.Tenant, c.Desk)
	if c.Assignee != "" && !slices.Contains(all, c.Assignee) { // a client, or somebody who has left
		all = append(all, c.Assignee)
	}
	p.Assignees = v.peopleOptions("Unassigned", c.Assignee, all)
	return err
}

// assignCase assigns a case. A note in the same form is saved too, so that it goes along with the case.
func (v *requestContext) assignCase() error {
	of := v.r.PathValue("case")
	if err := v.checkTypedNote(of); err != nil {
		return err
	}
	c, err := v.Reviews.Assign(v.ctx(), v.who, of, v.r.PostForm.Get("assignee"), v.idem)
	if err == nil {
		err = v.saveTypedNote(of)
	}
	if err != nil {
		return err
	}
	v.keepInput("note", "assignee")
	if c.Assignee != "" && c.Assignee != v.who.Client {
		return v.redirect("/console/queue", "done", "assigned", "case", c.ID)
	}
	return v.redirect("/console/cases/"+c.ID, "done", "reassigned")
}

// blockFace adds the face of a case to the blocklist, with the form's note as the reason.
func (v *requestContext) blockFace() error {
	of := v.r.PathValue("case")
	c, err := v.Reviews.Get(v.ctx(), v.who, of)
	if err != nil {
		return err
	}
	if err := v.addToBlocklist(c, strings.TrimSpace(v.r.PostForm.Get("note"))); err != nil {
		return err
	}
	v.keepInput("note")
	return v.redirect("/console/cases/"+c.ID, "done", "blocked", "case", c.ID)
}

// addToBlocklist adds the face of a rejected case.
func (v *requestContext) addToBlocklist(c *review.Case, reason string) error {
	votes := state.Votes(c.Case)
	if c.State != state.CaseDecided || len(votes) == 0 || votes[len(votes)-1].Outcome != state.Rejected {
		return problem.New(problem.CaseClosed, "the case is not rejected").WithAdvice("only the face of a rejected case can be added here")
	}
	idem, err := v.stepKey("blocklist")
	if err == nil {
		_, err = v.Faces.Block(v.ctx(), v.who, faces.Sample{Session: c.Session}, reason, idem)
	}
	return err
}
