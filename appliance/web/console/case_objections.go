package console

import (
	"cmp"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/review/question"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// addObjections adds what stands against the approval of a case, and who must give it.
func (v *requestContext) addObjections(p *ui.Case, c *review.Case, hits *screening.Result) error {
	verdict, err := v.Reviews.Verdict(v.ctx(), c)
	if err != nil {
		return err
	}
	if p.Objections, err = v.objectionViews(c, verdict); err != nil {
		return err
	}
	earlier, err := v.Reviews.EarlierMatches(v.ctx(), c, hits)
	if err != nil {
		return err
	}
	for _, m := range earlier {
		o := ui.Objection{Title: "Earlier true match", Text: m.String() + " Judged by " + v.Staff.Name(v.who.Tenant, m.By) + ".", Customer: m.Subject}
		o.Topic = string(question.Lists)
		if m.Why == screening.ExactHit {
			o.Title = "Exact sanctions hit"
		}
		p.Objections = append(p.Objections, o)
	}
	if d := p.Decision; d != nil { // the headline need not say it too
		d.Reasons = slices.DeleteFunc(d.Reasons, func(r ui.Reason) bool {
			return slices.ContainsFunc(verdict.Objections, func(o standing.Objection) bool { return toSentence(o.Text) == r.Text })
		})
		if len(p.Objections) > 0 {
			d.Nearest = "" // the rules' nearest outcome ignores them
		}
	}
	p.AlsoDecides = verdict.Followers
	p.NeedsTwo, p.NeedsCompliance = verdict.People == person.TwoPeople, verdict.OfCompliance
	if asksForEarlierHolder(verdict) {
		p.EarlierHolders = verdict.EarlierHolders
		p.HolderAnswers = labelOptions("", wording.EarlierHolders())[1:]
	}
	if first := c.Accepting(); first != nil && c.State == state.CaseOpen {
		p.FirstApprover = v.actorName(first.By.GetId())
	}
	return nil
}

// asksForEarlierHolder reports whether an approval would displace anybody but the person in an imported photograph, who has a question
// of their own.
func asksForEarlierHolder(verdict *standing.Verdict) bool {
	return slices.ContainsFunc(verdict.EarlierHolders, func(id string) bool {
		return !slices.ContainsFunc(verdict.Objections, func(o standing.Objection) bool { return o.OfPhotograph && o.Session == id })
	})
}

// objectionViews returns the objections of a verdict. A case that is decided, or was opened before command version 7, may
// name a face that the verdict does not.
func (v *requestContext) objectionViews(c *review.Case, verdict *standing.Verdict) (all []ui.Objection, err error) {
	described, err := v.Subjects.Objections(verdict.Objections...)
	if c.SameFaceAs != "" && !slices.ContainsFunc(described, func(o api.Objection) bool { return o.Reason == state.ReasonSameFace }) {
		described = append(described, api.Objection{Reason: state.ReasonSameFace, Session: &c.SameFaceAs,
			Text: "Somebody with this face had a screening alert or a true match when the case was opened."})
	}
	isAppeal := slices.ContainsFunc(described, func(o api.Objection) bool { return o.Reason == state.ReasonAppealed })
	for i, o := range described {
		view := ui.Objection{Title: review.ShortReason(o.Reason), Text: o.Text, Session: opt.Value(o.Session), Entry: opt.Value(o.BlocklistEntry)}
		view.Topic = string(question.TopicOf(o.Reason))
		switch {
		case view.Entry != "" && o.Reason != state.ReasonAppealed:
			view.Title, view.Topic = "On the blocklist", string(question.Blocklist)
		case i < len(verdict.Objections) && verdict.Objections[i].OfPhotograph:
			view.Title, view.Topic = "Imported photograph", string(question.Photograph)
		case o.Reason != state.ReasonSharedFinding:
		case isAppeal && (view.Session == c.Session || slices.Contains(verdict.Followers, view.Session)): // nobody is their own look-alike
			view.Title = "Finding under appeal"
			view.Topic = string(question.Reopened)
		case opt.Value(o.Confirmed):
			view.Title = "Confirmed finding"
		default:
			view.Title = "Open finding"
		}
		all = append(all, view)
	}
	return all, err
}

// comparedFace is a session or a blocklist entry that a case shows beside its applicant.
type comparedFace struct{ id, title, topic string }

// maxComparedFaces limits the faces of objections on a page. A persistent impostor has dozens, which all have a link.
const maxComparedFaces = 3

// comparedFaces returns what a case is about besides its own session: the sources of its objections, and the approval in
// which the customer had another identity or face.
func comparedFaces(c *review.Case, objections []ui.Objection, seen *resultDetail) (all []comparedFace) {
	add := func(id, title, topic string) {
		if id != "" && id != c.Session && !slices.ContainsFunc(all, func(o comparedFace) bool { return o.id == id }) {
			all = append(all, comparedFace{id, title, topic})
		}
	}
	for _, o := range objections {
		if o.Topic == string(question.Photograph) {
			add(o.Session, o.Title, o.Topic)
		}
	}
	add(seen.EarlierSession, "This customer on file", string(question.Customer))
	for _, o := range objections {
		add(cmp.Or(o.Entry, o.Session), o.Title, o.Topic)
	}
	return all[:min(len(all), maxComparedFaces)]
}
