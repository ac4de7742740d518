package console

import (
	"cmp"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// erasureReasons returns the reasons for erasing a person, with the API's values.
func erasureReasons() []ui.Option {
	return selectOption("", ui.Option{Text: "Choose a reason"}, ui.Option{Value: "subject_request", Text: "Customer's erasure request"},
		ui.Option{Value: "retention", Text: "Retention period ended"}, ui.Option{Value: "error", Text: "Created in error"},
		ui.Option{Value: "legal", Text: "Legal obligation"})
}

// erasurePage builds the confirmation. It returns nil if the person is erased already.
func (v *requestContext) erasurePage(purpose string) (*ui.Erasure, error) {
	if err := v.requirePurpose(cmp.Or(purpose, "compliance")); err != nil {
		return nil, err
	}
	u, err := v.Subjects.Profile(v.ctx(), v.who, v.r.PathValue("subject"))
	if err != nil || u.ErasedNs != 0 {
		return nil, err
	}
	p := &ui.Erasure{
		ID:        u.Id,
		Name:      u.Label.Name,
		Reference: u.Reference,
		Birth:     ui.Day(u.Label.Birth),
		Purpose:   v.who.Purpose,
		Sessions:  len(u.AllSessions),
		Linked:    u.Linked,
		OpenCases: v.openCases(u),
		Held:      u.Held,
		Active:    u.Person.Relationship == state.RelationshipActive,
		Reasons:   erasureReasons(),
	}
	p.TakesTwo = v.takesTwo()
	if u.Periods != nil {
		p.Kept = periodsText(u.Periods)
	}
	history, err := v.Reviews.HistoryOf(v.who, u.Id)
	if err != nil && !u.Damaged { // a damaged record must still be erasable
		return nil, err
	}
	if err == nil {
		p.Findings = standingMatches(u, history.Events)
		if history.KnownPEP {
			p.Findings = append(p.Findings, "Confirmed PEP match")
		}
	}
	addConfirmedFindings(p, u.Findings)
	if p.Identities, err = v.identitiesOf(u.Id); err != nil {
		return nil, err
	}
	p.Others, p.Searched = v.Subjects.OtherRecords(v.ctx(), v.who, u.Id)
	p.Blocked, err = v.Faces.CountBlocked(v.ctx(), v.who, u.AllSessions)
	return p, err
}

// addConfirmedFindings adds the confirmed findings other than the customer's true matches, and the faces that the blocklist could keep.
func addConfirmedFindings(p *ui.Erasure, all []api.Finding) {
	for _, f := range all {
		if f.KeptIn != nil {
			p.Impostors = append(p.Impostors, *f.KeptIn)
			continue
		}
		if f.Confirmed && (f.Kind != string(standing.Alert) || opt.Value(f.OfStranger)) {
			p.Findings = append(p.Findings, capitalise(f.Text))
		}
		if f.FaceSession != nil && !slices.Contains(p.Faces, *f.FaceSession) {
			p.Faces = append(p.Faces, *f.FaceSession)
		}
	}
}

func (v *requestContext) showErasure() error {
	p, err := v.erasurePage(v.r.URL.Query().Get("purpose"))
	if err != nil {
		return err
	}
	if p == nil {
		return v.redirect("/console/customers/"+v.r.PathValue("subject"), "purpose", v.who.Purpose)
	}
	return v.render("Erase customer", p)
}

func (v *requestContext) eraseCustomer() error {
	p, err := v.erasurePage(v.r.PostForm.Get("purpose"))
	if err != nil {
		return err
	}
	done := "erased"
	if p != nil {
		if v.typed("confirm") != p.ID {
			return problem.New(problem.BadValue, "confirm that this person may be erased").WithField("confirm")
		}
		_, _, err = v.Subjects.Erase(v.ctx(), v.who, p.ID, v.typed("reason"))
		if p.Blocked > 0 {
			done = "erased-blocked"
		}
	}
	return v.backToCustomer(done, err)
}

// addCertificate adds the progress of the erasure to the page of an erased customer, if the user may see it.
func (v *requestContext) addCertificate(p *ui.Customer) error {
	if !v.mayOpen("downloadCertificate") {
		return nil
	}
	c, err := v.Subjects.Certificate(v.ctx(), v.who, p.ID)
	if err != nil {
		return err
	}
	p.Certificate = &ui.ErasureStatus{Complete: c.Complete(), Keys: c.Keys, Backup: c.Backup, Nodes: len(c.Nodes),
		FormerStorage: len(c.Removed) + len(c.FormerBackups), TierPending: c.TierPending, FormerTiers: len(c.FormerTiers), Copy: v.State.IsCopy()}
	for _, n := range c.Nodes {
		if !n.At.IsZero() {
			p.Certificate.Wiped++
		}
	}
	return nil
}

// downloadCertificate responds with the signed note of an erasure certificate.
func (v *requestContext) downloadCertificate() error {
	return v.sendCertificate(v.Subjects.Certificate(v.ctx(), v.who, v.r.PathValue("subject")))
}

func (v *requestContext) sendCertificate(c *customers.Certificate, err error) error {
	if err != nil {
		return err
	}
	return v.sendFile("erasure-"+c.Subject+".txt", plainText, []byte(c.Note))
}
