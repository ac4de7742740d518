package console

import (
	"cmp"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/review/question"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const correctionTitle = "Correct a verification"

// identities names everybody whom the sessions of a record are about.
func (v *requestContext) identities(r *customers.Record) (all []ui.CoveredIdentity, err error) {
	found, err := v.Subjects.IdentitiesOf(r)
	for _, i := range found {
		all = append(all, ui.CoveredIdentity{Name: i.Name, Birth: ui.Day(i.Birth), Sessions: i.Sessions, Withheld: i.Withheld,
			MayCorrect: v.mayOpen("openCorrection")})
	}
	return all, err
}

// identitiesOf is identities for a caller whose access to the person has just been recorded. It returns none if the data
// is damaged, or the caller may not see names.
func (v *requestContext) identitiesOf(subject string) (all []ui.CoveredIdentity, err error) {
	r, err := v.Subjects.RecordOf(v.who, subject)
	if err == nil {
		all, err = v.identities(r)
	}
	if errors.Is(err, problem.New(problem.Damaged, "")) || errors.Is(err, problem.New(problem.Forbidden, "")) {
		return nil, nil
	}
	return all, err
}

// reopenings returns the ways in which the user can take a session back to review.
func (v *requestContext) reopenings(s *session.Session) []ui.Reopening {
	if !v.who.HasRole(access.Compliance) || !v.mayOpen("openCorrection") {
		return nil
	}

	reopen := ui.Reopening{Task: "reopen", Case: state.CaseID(s.Id)}
	followsCase := s.State == state.InReview && state.ApprovalStands(s.Session) && !state.IsMonitoring(s.Session) && s.Case != reopen.Case
	isApproved := s.State == state.Approved || followsCase
	switch {
	case isApproved:
		reopen.Title = "Revoke the approval"
		reopen.Text = "This opens a case, in which a rejection revokes the approval. " +
			"Until then the verification is in doubt, and the customer cannot re-authenticate with it."
	case s.State == state.Rejected:
		reopen.Case = cmp.Or(s.Case, reopen.Case)
		reopen.Title = "Hear an appeal"
		reopen.Text = "This opens a case, in which you decide again and can enter the right name. Two people must agree, and the customer is screened again."
	case s.State == state.Monitored && state.IsImported(s.Session):
		reopen.Title = "Review the imported customer"
		reopen.Text = "This opens a case, in which you can confirm or reject the customer. Until then, nobody re-authenticates with the imported face. " +
			"To correct a spelling or a picture, import a corrected file instead."
	case s.State == state.Unmonitored && state.ImportedStatus(s.Session) == state.ImportedFraud:
		reopen.Title = "Review the imported fraud"
		reopen.Text = "This opens a case. A rejection for fraud confirms the finding, and an approval ends it. Neither makes this person a customer."
	default:
		return nil
	}
	if !isApproved || state.IsReauthentication(s.Session) {
		return []ui.Reopening{reopen}
	}

	correct := ui.Reopening{
		Task:  "correction",
		Case:  state.CaseID(s.Id),
		Title: "Correct the name or date of birth",
		Text:  "This opens a case, in which you enter the identity as the document shows it. It raises no doubt, and the customer re-authenticates meanwhile.",
	}
	return []ui.Reopening{correct, reopen}
}

// correctionPage is the page of a verification with the forms that correct it. A teller sees only their own label of it.
func (v *requestContext) correctionPage() (*ui.Session, error) {
	p, err := v.sessionPage()
	if err != nil {
		return nil, err
	}
	p.Correcting = true
	compliance := v.who.HasRole(access.Compliance)
	pending, err := v.Subjects.PendingDetachment(v.who, p.ID)
	if pending != nil {
		p.ProposedBy, p.Proposed, p.MayApprove = v.actorLabel(pending.By.GetId()), timeFromNs(pending.AtNs), compliance && pending.By.GetId() != v.who.Client
	}
	if err != nil || !session.IsStaff(v.who) || p.Erased {
		return p, err
	}
	v.who.Purpose = cmp.Or(p.Purpose, "compliance")
	r, err := v.Subjects.Record(v.ctx(), v.who, p.Customer)
	if err == nil {
		p.Held = r.Held
		p.Identities, err = v.identities(r)
	}
	return p, err
}

func (v *requestContext) detachSession() error {
	step := v.r.PostForm.Get("step")
	of := v.r.PathValue("session")
	kept, err := v.Subjects.Detach(v.ctx(), v.who, of, step, v.idem)
	switch step = v.stepTaken(step); {
	case err != nil:
		return err
	case kept != "":
		return v.redirect("/console/sessions/"+kept, "purpose", "compliance", "done", "detach-alerts")
	case step == state.StepPropose:
		return v.redirect("/console/sessions/"+of+"/correct", "done", "detach-"+step)
	}
	return v.redirect("/console/sessions/"+of, "done", "detach-"+step)
}

func (v *requestContext) unlinkSubject() error {
	return v.backToCustomer("unlinked", v.Subjects.Unlink(v.ctx(), v.who, v.r.PathValue("subject"), v.idem))
}

// checkLinkConfirmed asks before an approval joins the applicant to a customer on file, and names that customer.
func (v *requestContext) checkLinkConfirmed(of string) error {
	c, err := v.Reviews.CaseOf(v.who, of)
	if err != nil {
		return err
	}
	other, err := v.Reviews.FindDuplicate(v.ctx(), c.Case)
	if err != nil || other == "" || v.r.PostForm.Get("link") == other {
		return err
	}
	return problem.New(problem.BadValue, "this reason joins the applicant to the customer on file, so that a data copy, an erasure and a hold cover both").
		WithField("link").WithAdvice("tick the box below the outcome if they are one person, or choose another answer")
}

// addCustomerToCase adds the customer's attachments to a case and, for its holder, whom "already on file" would join them to.
func (v *requestContext) addCustomerToCase(p *ui.Case, c *review.Case) error {
	r, err := v.Subjects.RecordOf(v.who, c.Subject)
	if errors.Is(err, problem.New(problem.Damaged, "")) { // another session's damage must not block this case
		return nil
	}
	if err != nil {
		return err
	}
	if p.Attachments, err = v.attachments(r, c.Session, c.ID); err != nil || c.Monitoring || c.Holder.GetId() != v.who.Client {
		return err
	}
	if !topicsOf(p, c)[question.Duplicate] {
		return nil
	}
	other, err := v.Reviews.FindDuplicate(v.ctx(), c.Case)
	if err != nil || other == "" {
		return v.ctx().Err() // A failed search refuses the approval, but the case must stay readable for a rejection.
	}
	labels, err := v.Subjects.RefreshLabels(v.ctx(), v.who, "duplicate", other)
	p.OnFile = &ui.CustomerRow{ID: other, Name: labels[other].Name, Reference: labels[other].Reference}
	return err
}
