package console

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/review/question"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// The decisions that the form of a case can lead to.
const (
	approve  = "approve"
	reject   = "reject"
	escalate = question.Escalate
	askAgain = question.Again
)

// decideCase decides a case and, if requested, claims the next one. If the decision is refused, it shows the
// form again with the user's input.
func (v *requestContext) decideCase() error {
	of, in := v.r.PathValue("case"), v.r.PostForm
	done, reason := v.submittedDecision()
	if done == reject && in.Has("blocklist") {
		if err := v.checkBlockOnReject(of); err != nil {
			return v.caseFormError(of, err)
		}
	}
	c, err := whileClaimed(v, of, func() (*review.Case, error) { return v.applyDecision(of, done, reason) })
	if err != nil {
		return v.caseFormError(of, err)
	}
	if c.State == state.CaseOpen && (done == approve || done == reject) {
		done = "voted"
	}
	if c.NotJoined != "" {
		done = "apart"
	}
	if done == reject && in.Has("blocklist") {
		// The note stays with the case: it may name the person, and the entry outlives their erasure.
		if err := v.addToBlocklist(c, wording.Step(state.StepDecide, state.Rejected, reason)); err != nil {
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
func (v *requestContext) applyDecision(of, decision, reason string) (*review.Case, error) {
	in := v.r.PostForm
	note := in.Get("note")
	switch decision {
	case approve, reject:
		d := review.Decision{Outcome: state.Approved, Reason: reason, Note: note, Diligence: in.Get("due_diligence")}
		if decision == reject {
			d.Outcome = state.Rejected
		} else {
			d.EarlierHolder = cmp.Or(in.Get("earlier_holder"), question.EarlierHolder(in.Get("answer."+string(question.Photograph))))
		}
		if decision == approve && in.Has("asked") {
			if err := v.checkAllAsked(of); err != nil {
				return nil, err
			}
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
	return nil, problem.New(problem.BadValue, "answer every question, or choose another outcome").WithField("outcome")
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
	return p, nil
}

// returnToCase shows a case after an action that was sent with the decision's form. If that form holds other text,
// the page is built with it, where a redirect would lose it.
func (v *requestContext) returnToCase(of, done string) error {
	in := v.r.PostForm
	for name := range in {
		kind, _, _ := strings.Cut(name, ".")
		if slices.Contains([]string{"note", "due_diligence", "rationale", "answer", "earlier_holder"}, kind) && in.Get(name) != "" {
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
		"apart":  "was approved, but no records were joined. A hold or an erasure must name each separate customer.",
		"voted":  "has your decision, but is still open. Another person must decide, too."}[done]
	if text == "" || id.Check(id.Case, of) != nil {
		return ""
	}
	return "Case …" + of[len(of)-8:] + " " + text
}
