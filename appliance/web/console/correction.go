package console

import (
	"cmp"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const correctionTitle = "Correct a verification"

// identities names everybody whom the sessions of a record are about.
func (v *requestContext) identities(r *customers.Record) (all []ui.CoveredIdentity, err error) {
	found, err := v.Subjects.IdentitiesOf(r)
	for _, i := range found {
		all = append(all, ui.CoveredIdentity{Name: i.Name, Birth: formatDay(i.Birth), Sessions: i.Sessions, Withheld: i.Withheld,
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

// mayReopen reports whether the user can take a session back to review.
func (v *requestContext) mayReopen(s *command.Session) bool {
	return v.who.HasRole(access.Compliance) && (s.State == state.Approved || s.State == state.Rejected || s.State == state.Monitored && state.IsImported(s))
}

// correctionPage offers what can be done about a verification. A teller sees only their own label of it.
func (v *requestContext) correctionPage() (*ui.Correction, error) {
	s, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session"))
	if err != nil {
		return nil, err
	}
	labels, err := v.Subjects.Labels(v.ctx(), v.who, "correction", s.Id)
	if err != nil {
		return nil, err
	}
	p := &ui.Correction{Form: newForm(), ID: s.Id, Name: labels[s.Id].Name, Reference: labels[s.Id].Reference, Status: statusOf(s.Session),
		MayDetach: s.State != state.Erased && !state.IsMonitoring(s.Session), Imported: state.IsImported(s.Session)}
	compliance := v.who.HasRole(access.Compliance)
	if v.mayReopen(s.Session) {
		p.Case, p.Rejected = cmp.Or(s.Case, state.CaseID(s.Id)), s.State == state.Rejected
	}
	pending, err := v.Subjects.PendingDetachment(v.who, s.Id)
	if pending != nil {
		p.ProposedBy, p.Proposed, p.MayApprove = v.actorLabel(pending.By.GetId()), timeFromNs(pending.AtNs), compliance && pending.By.GetId() != v.who.Client
	}
	if err != nil || !session.IsStaff(v.who) || s.State == state.Erased {
		return p, err
	}
	v.who.Purpose = "compliance"
	r, err := v.Subjects.Record(v.ctx(), v.who, s.Subject)
	if err == nil {
		p.Held = r.Held
		p.Identities, err = v.identities(r)
	}
	return p, err
}

func (v *requestContext) detachSession(p *ui.Correction) error {
	step := v.r.PostForm.Get("step")
	if step == state.StepApprove {
		if err := v.checkConfirmed(); err != nil {
			return err
		}
	}
	kept, err := v.Subjects.Detach(v.ctx(), v.who, p.ID, step, v.idem)
	switch {
	case err != nil:
		return err
	case kept != "":
		return v.redirect("/console/sessions/"+kept, "purpose", "compliance", "done", "detach-alerts")
	case step == state.StepPropose:
		return v.redirect("/console/sessions/"+p.ID+"/correct", "done", "detach-"+step)
	}
	return v.redirect("/console/sessions/"+p.ID, "done", "detach-"+step)
}

func (v *requestContext) unlinkSubject() error {
	of := v.r.PathValue("subject")
	if err := cmp.Or(v.checkConfirmed(), v.requirePurpose(v.r.PostForm.Get("purpose"))); err != nil {
		return err
	}
	return v.backToCustomer(of, "unlinked", v.Subjects.Unlink(v.ctx(), v.who, of, v.idem))
}

// showDataCopy names whom a data copy covers, before it is downloaded.
func (v *requestContext) showDataCopy() error {
	if err := cmp.Or(v.requireRecentAuth(), v.requirePurpose(cmp.Or(v.r.URL.Query().Get("purpose"), "subject_request"))); err != nil {
		return err
	}
	r, err := v.Subjects.Record(v.ctx(), v.who, v.r.PathValue("subject"))
	if err != nil {
		return err
	}
	p := &ui.DataCopy{Form: newForm(), ID: v.r.PathValue("subject"), Name: r.Name, Reference: r.Reference, Purpose: v.who.Purpose}
	if p.Identities, err = v.identities(r); err != nil {
		return err
	}
	return v.render("Data copy", p)
}

// checkLinkConfirmed asks before an approval joins the applicant to a customer on file, and names that customer.
func (v *requestContext) checkLinkConfirmed(of string) error {
	c, err := v.Reviews.CaseOf(v.who, of)
	if err != nil {
		return err
	}
	other, err := v.Reviews.FindDuplicate(c.Case)
	if err != nil || other == "" || v.r.PostForm.Get("link") == other {
		return err
	}
	return problem.New(problem.BadValue, "this reason joins the applicant to the customer on file, so that a data copy, an erasure and a hold cover both").
		WithField("link").WithAdvice("tick the box below the reason if they are one person, or choose another reason")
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
	other, err := v.Reviews.FindDuplicate(c.Case)
	if err != nil || other == "" {
		return err
	}
	labels, err := v.Subjects.RefreshLabels(v.ctx(), v.who, "duplicate", other)
	p.OnFile = &ui.CustomerRow{ID: other, Name: labels[other].Name, Reference: labels[other].Reference}
	return err
}
