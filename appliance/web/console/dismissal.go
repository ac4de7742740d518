package console

import (
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// findingViews returns the findings of a customer. It offers to dismiss some for which the state has the last word.
func (v *requestContext) findingViews(u *customers.Profile) (all []ui.CustomerFinding) {
	mayDismiss := v.mayOpen("dismissFinding")
	for _, f := range u.Findings {
		view := ui.CustomerFinding{Finding: f}
		hasRole := !f.Confirmed || v.who.HasRole(access.Compliance)
		view.MayDismiss = mayDismiss && hasRole && f.Kind == string(standing.Fraud)
		if f.Dismissal != nil {
			view.ProposedBy = v.actorLabel(f.Dismissal.By)
			view.Own = v.whyNotApprove(state.ProposedDismissal, opt.Value(f.Session)) != ""
		}
		all = append(all, view)
	}
	return all
}

// addDismissals adds to a customer's timeline who has dismissed the finding of a session.
func (v *requestContext) addDismissals(p *ui.Customer, s *session.Session) error {
	if !session.IsStaff(v.who) || s.State == state.Erased {
		return nil
	}
	found, err := v.Reviews.Dismissals(s.Session)
	if err != nil || !found.Done {
		return err
	}

	for _, one := range found.All {
		text := "Finding dismissed as an error"
		if one.OfImport {
			text = "Finding ended, because an import was undone or corrected"
		}
		p.Timeline = append(p.Timeline, ui.TimelineEntry{
			Status:  ui.Status{Text: text, Tone: "good", Icon: "check"},
			At:      one.At,
			By:      v.actorLabel(one.By),
			Note:    one.Reason,
			Session: s.Id,
		})
	}
	return nil
}

// dismissFinding dismisses a finding of the customer, proposes that, or drops the proposal.
func (v *requestContext) dismissFinding() error {
	u, err := v.Subjects.Profile(v.ctx(), v.who, v.r.PathValue("subject"))
	if err != nil {
		return err
	}
	of := v.typed("session")
	if !slices.ContainsFunc(u.Findings, func(f api.Finding) bool { return opt.Value(f.Session) == of }) {
		return problem.New(problem.NotFound, "the customer no longer has this finding").WithAdvice("the timeline shows what has ended it")
	}
	if v.r.PostForm.Has("withdraw") {
		return v.backToCustomer("finding-kept", v.Reviews.KeepFinding(v.ctx(), v.who, of, v.idem))
	}

	dismissed, err := v.Reviews.DismissFinding(v.ctx(), v.who, of, v.r.PostForm.Get("reason"), v.idem)
	if !dismissed {
		return v.backToCustomer("dismissal-proposed", err)
	}
	return v.backToCustomer("dismissed", err)
}
