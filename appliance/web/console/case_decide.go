package console

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// Values of the decision field in the case form.
const (
	approve  = "approve"
	reject   = "reject"
	escalate = "escalate"
	askAgain = "again"
)

// addChoices adds the possible decisions and their reasons to the page.
func (v *requestContext) addChoices(p *ui.Case, s *session.Session, c *review.Case) {
	p.Choices = []ui.Choice{{Value: approve, Name: "Approve", Key: "a"}, {Value: reject, Name: "Reject", Key: "r"},
		{Value: askAgain, Name: "Request resubmission", Key: "n"}}
	if p.Queue != queueName(state.QueueCompliance) {
		p.Choices = append(p.Choices, ui.Choice{Value: escalate, Name: "Escalate to compliance", Key: "e"})
	}
	p.Approve, p.Reject = v.reasonOptions(state.Approved, ""), v.reasonOptions(state.Rejected, "")
	if p.Monitoring { // there are no pictures to ask for
		p.Choices = slices.DeleteFunc(p.Choices, func(c ui.Choice) bool { return c.Value == askAgain })
		if only, _ := v.Reviews.DecidesOnlyMonitoring(s.Tenant, s.Id); only { // after an error, the decision itself refuses the others
			shares := slices.Contains(c.Reasons, state.ReasonSharedFinding) || c.AlertsOf != "" && slices.Contains(c.Reasons, state.ReasonAppealed)
			unfit := func(o ui.Option) bool {
				return o.Value != "" && !review.FitsMonitoring(s.Session, o.Value) && !(shares && o.Value == "confirmed")
			}
			p.Approve, p.Reject = slices.DeleteFunc(p.Approve, unfit), slices.DeleteFunc(p.Reject, unfit)
		}
	}
	for _, slot := range state.SlotsOfKind(state.PictureSlot) {
		if hasEvidence(s.Session, slot) && !p.Monitoring {
			p.Retakes = append(p.Retakes, ui.Retake{Slot: slot, Name: wording.Slot(slot), Reasons: v.reasonOptions(review.Retake, slot)})
		}
	}
}

// reasonOptions returns the reasons for an outcome, numbered for keyboard selection. For a retake, it returns
// only those that apply to slot.
func (v *requestContext) reasonOptions(outcome, slot string) []ui.Option {
	all := []ui.Option{{Text: "Choose a reason"}}
	if outcome == review.Retake {
		all[0].Text = "Keep, or choose what is wrong"
	}
	for _, r := range review.Reasons() {
		if r.Outcome == outcome && (slot == "" || review.FitsSlot(r.Code, slot)) {
			all = append(all, ui.Option{Value: r.Code, Text: fmt.Sprintf("%d  %s", len(all), r.Text)})
		}
	}
	return all
}

// decideCase decides a case and, if requested, claims the next one. If the decision is refused, it shows the
// form again with the user's input.
func (v *requestContext) decideCase() error {
	of := v.r.PathValue("case")
	if in := v.r.PostForm; in.Get("decision") == reject && in.Has("blocklist") {
		if err := v.checkBlockOnReject(of); err != nil {
			return v.caseFormError(of, err)
		}
	}
	c, err := whileClaimed(v, of, func() (*review.Case, error) { return v.applyDecision(of) })
	if err != nil {
		return v.caseFormError(of, err)
	}
	in := v.r.PostForm
	done := in.Get("decision")
	if c.State == state.CaseOpen && (done == approve || done == reject) {
		done = "voted"
	}
	if done == reject && in.Has("blocklist") {
		// The note stays with the case: it may name the person, and the entry outlives their erasure.
		if err := v.addToBlocklist(c, wording.Step(state.StepDecide, state.Rejected, in.Get("reject"))); err != nil {
			return v.caseFormError(of, err) // the page shows the rejection, and offers the blocklist again
		}
		done = "blocked"
	}
	if in.Get("then") != "next" {
		return v.redirect("/console/queue", "done", done, "case", of)
	}
	next, err := v.Reviews.ClaimNext(v.ctx(), v.who, "", nil)
	if errors.Is(err, problem.New(problem.NoCase, "")) {
		return v.redirect("/console/queue", "done", done, "case", of)
	}
	if err != nil {
		return err
	}
	return v.redirect("/console/cases/"+next.ID, "done", done, "case", of)
}

// checkBlockOnReject returns an error if the user could reject a case but not block its face, so that the form is
// never carried out by half.
func (v *requestContext) checkBlockOnReject(of string) error {
	if !v.mayOpen("blockFace") { // any reviewer can send the decision's form
		return problem.New(problem.Forbidden, "adding a face to the blocklist requires the role compliance").
			WithAdvice("the case is unchanged: send the decision without the blocklist")
	}
	c, err := v.Reviews.Get(v.ctx(), v.who, of)
	if err != nil {
		return err
	}
	s, err := v.Sessions.Get(v.ctx(), v.who, c.Session)
	switch {
	case err != nil:
		return err
	case c.Monitoring && !hasFaceToBlock(s.Session):
		return problem.New(problem.BadValue, "a monitored customer has no face to block").WithField("blocklist")
	case isFirstOfTwo(c):
		return problem.New(problem.BadValue, "a face can be blocked only with the second decision").WithField("blocklist")
	}
	return nil
}

// isFirstOfTwo reports whether the next vote on a case leaves it open.
func isFirstOfTwo(c *review.Case) bool {
	return c.Triage.GetSecond() && !c.Voted && len(state.Votes(c.Case)) == 0
}

// applyDecision carries out the decision in the submitted form.
func (v *requestContext) applyDecision(of string) (*review.Case, error) {
	in := v.r.PostForm
	note := in.Get("note")
	switch in.Get("decision") {
	case approve, reject:
		d := review.Decision{Outcome: state.Approved, Reason: in.Get("approve"), Note: note, Diligence: in.Get("due_diligence")}
		if in.Get("decision") == reject {
			d.Outcome, d.Reason = state.Rejected, in.Get("reject")
		}
		if d.Reason == "" {
			return nil, problem.New(problem.BadValue, "a decision needs a reason").WithField("reason").WithAdvice("choose a reason (keyboard shortcut: g)")
		}
		if d.Reason == state.ReasonSameOnFile {
			if err := v.checkLinkConfirmed(of); err != nil {
				return nil, err
			}
		}
		return v.Reviews.Decide(v.ctx(), v.who, of, d, v.idem)
	case escalate:
		return v.Reviews.Escalate(v.ctx(), v.who, of, note, v.idem)
	case askAgain:
		again := map[string]string{}
		for _, slot := range state.SlotsOfKind(state.PictureSlot) {
			if why := in.Get("again." + slot); why != "" {
				again[slot] = why
			}
		}
		if len(again) == 0 {
			return nil, problem.New(problem.BadValue,
				"say which picture must be taken again, and why").WithField("again").WithAdvice("choose a reason beside the picture")
		}
		return v.Reviews.RequestRetake(v.ctx(), v.who, of, again, note, v.idem)
	}
	return nil, problem.New(problem.BadValue, "choose a decision").WithField("decision").WithAdvice("the keyboard shortcuts are a, r, e and n")
}

// whileClaimed runs an action on a claimed case. If the claim has expired, it runs the action again under a new one,
// provided that nobody else has claimed the case and it is unchanged since the user loaded it.
func whileClaimed[T any](v *requestContext, of string, do func() (*T, error)) (*T, error) {
	if out, err := do(); !errors.Is(err, problem.New(problem.NotClaimed, "")) {
		return out, err
	}
	c, err := v.Reviews.Claim(v.ctx(), v.who, of, nil)
	if err != nil {
		return nil, err
	}
	if caseRevision(c) != v.r.PostForm.Get("seen") {
		return nil, problem.New(problem.CaseClosed, "the case has changed since you opened it").WithAdvice("look at it again, then decide")
	}
	return do()
}

// caseFormError returns an error that shows the case form again, with the user's input and the cause.
func (v *requestContext) caseFormError(of string, cause error) error {
	p, err := v.typedCasePage(of)
	if errors.Is(err, problem.New(problem.NotFound, "")) {
		return err
	}
	if err != nil {
		return cause
	}
	return &formError{"Case", p, cause}
}

// typedCasePage builds the page of a case with what the user has entered in the submitted form.
func (v *requestContext) typedCasePage(of string) (*ui.Case, error) {
	c, err := v.Reviews.Get(v.ctx(), v.who, of)
	if err != nil {
		return nil, err
	}
	p, err := v.casePage(c)
	if err != nil {
		return nil, err
	}
	in := v.r.PostForm
	p.Note, p.Diligence = in.Get("note"), in.Get("due_diligence")
	p.Blocking = in.Has("blocklist")
	for i := range p.Groups {
		p.Groups[i].Rationale = in.Get("rationale." + p.Groups[i].ID)
	}
	if in.Has("name") {
		p.Identity, p.Typing = v.typedIdentity(), true
	}
	for i := range p.Choices {
		p.Choices[i].Chosen = p.Choices[i].Value == in.Get("decision")
	}
	p.Approve, p.Reject = selectOption(in.Get("approve"), p.Approve...), selectOption(in.Get("reject"), p.Reject...)
	for i, r := range p.Retakes {
		p.Retakes[i].Reasons = selectOption(in.Get("again."+r.Slot), r.Reasons...)
	}
	return p, nil
}

// returnToCase shows a case after an action that was sent with the decision's form. If that form holds other text,
// the page is built with it, where a redirect would lose it.
func (v *requestContext) returnToCase(of, done string) error {
	in := v.r.PostForm
	for name := range in {
		if typed := name == "note" || name == "due_diligence" || strings.HasPrefix(name, "rationale."); typed && in.Get(name) != "" {
			p, err := v.typedCasePage(of)
			if err != nil {
				return err
			}
			return v.render("Case", p)
		}
	}
	return v.redirect("/console/cases/"+of, "done", done)
}

// caseFlash returns the message after an action on a case, or "". It names the case, because the page may show the next one.
func caseFlash(done, of string) string {
	text := map[string]string{approve: "was approved.", reject: "was rejected.", escalate: "was escalated to compliance.",
		"blocked": "was rejected, and the face is on the blocklist.", "assigned": "was assigned.",
		askAgain: "waits for new pictures, and comes back with them.",
		"voted":  "has your decision, but is still open. Another person must decide, too."}[done]
	if text == "" || id.Check(id.Case, of) != nil {
		return ""
	}
	return "Case …" + of[len(of)-8:] + " " + text
}
