package console

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/calendar"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// maxHoldsShown limits the holds on the page. Few are relevant at a time, and the API lists them all.
const maxHoldsShown = 200

func periodViews(p *command.Periods) []ui.Period {
	return []ui.Period{{Field: "pictures", Name: "Pictures", Months: int(p.Pictures), Least: 1},
		{Field: "recordings", Name: "Recordings", Months: int(p.Recordings), Least: 1, Otherwise: "as pictures"},
		{Field: "templates", Name: "Faces", Months: int(p.Templates), Least: 1},
		{Field: "results", Name: "Results", Months: int(p.Results), Least: state.MinResultMonths}}
}

func periodsText(p *command.Periods) string {
	var all []string
	for _, one := range periodViews(p) {
		if one.Months == 0 && one.Otherwise != "" {
			continue
		}
		n, unit := one.Months, "month"
		if n%12 == 0 {
			n, unit = n/12, "year"
		}
		if n != 1 {
			unit += "s"
		}
		all = append(all, fmt.Sprintf("%s %d %s", strings.ToLower(one.Name), n, unit))
	}
	return strings.Join(all, ", ")
}

// retentionPage builds the retention page from the current state.
func (v *requestContext) retentionPage() (*ui.Retention, error) {
	in := v.r.URL.Query()
	until, err := v.parseDay("until", in.Get("until"), calendar.Zone.End)
	if err != nil {
		return nil, err
	}
	if after := in.Get("after"); after != "" && id.Check(id.Subject, after) != nil {
		return nil, problem.New(problem.BadValue, "invalid pagination link")
	}
	r, err := v.Retention.Retention(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	p := &ui.Retention{Periods: periodViews(customers.DefaultPeriods()), Until: in.Get("until"), Holder: v.who.HasRole(access.Compliance)}
	p.TakesTwo = v.takesTwo()
	if r.Periods != nil {
		p.Kept, p.Periods = periodsText(r.Periods), periodViews(r.Periods)
	}
	if r.Next != nil {
		p.Proposal = &ui.Proposal{
			Text:    periodsText(r.Next),
			By:      v.actorLabel(r.ProposedBy.GetId()),
			At:      timeFromNs(r.ProposedNs),
			From:    timeFromNs(r.FromNs),
			WhyNot:  v.whyNotApprove(state.ProposedRetention, ""),
			Periods: periodViews(r.Next),
		}
		if r.ApprovedBy != nil {
			p.Proposal.Approved = v.actorLabel(r.ApprovedBy.Id)
		}
	}
	for _, one := range slices.Backward(state.RetentionVersions(r)) {
		version := ui.RetentionVersion{Number: one.Number, Restores: one.Restores, Text: periodsText(one.Periods), Since: timeFromNs(one.SinceNs),
			MayRestore: r.Next == nil && !proto.Equal(one.Periods, r.Periods)}
		if one.By != nil {
			version.By = v.actorLabel(one.By.Id)
		}
		if one.ApprovedBy != nil {
			version.Approved = v.actorLabel(one.ApprovedBy.Id)
		}
		p.Versions = append(p.Versions, version)
	}
	goes, err := v.Retention.Preview(v.ctx(), v.who, customers.RetentionQuery{Periods: r.Next, Until: until, After: in.Get("after")})
	if err != nil {
		return nil, err
	}
	for _, u := range goes.Subjects {
		p.Due = append(p.Due, ui.DueDeletion{Subject: u.Subject, Ended: timeFromNs(u.EndedNs), What: expiringData(&u, goes.Until), Held: u.Held})
	}
	if goes.Next != "" {
		p.Next = "/console/retention?" + url.Values{"until": {p.Until}, "after": {goes.Next}}.Encode()
	}
	holds, err := v.Retention.Holds(v.ctx(), v.who, "", maxHoldsShown)
	for _, h := range holds {
		h.CreatedBy = v.actorLabel(h.CreatedBy)
		p.Holds = append(p.Holds, ui.Hold{Hold: h, LastDay: v.lastDay(opt.Value(h.Until))})
	}
	if err != nil {
		return nil, err
	}
	return p, v.nameRetained(p)
}

// nameRetained adds the names of the customers on the retention page.
func (v *requestContext) nameRetained(p *ui.Retention) error {
	var ids []string
	for _, d := range p.Due {
		ids = append(ids, d.Subject)
	}
	for _, h := range p.Holds {
		ids = append(ids, h.Subject)
	}
	labels, err := v.Subjects.Labels(v.ctx(), v.who, "retention", ids...)
	for i, d := range p.Due {
		p.Due[i].Name, p.Due[i].Reference = labels[d.Subject].Name, labels[d.Subject].Reference
	}
	for i, h := range p.Holds {
		p.Holds[i].Name, p.Holds[i].Reference = labels[h.Subject].Name, labels[h.Subject].Reference
	}
	return err
}

// expiringData describes which of a subject's data will have been deleted by until.
func expiringData(u *state.ExpiringSubject, until time.Time) string {
	if u.ResultsNs <= until.UnixNano() {
		return "everything"
	}
	var all []string
	if u.PicturesNs <= until.UnixNano() && u.Pictures > 0 {
		all = append(all, "pictures")
	}
	if u.RecordingsNs <= until.UnixNano() && u.Recordings > 0 {
		all = append(all, "recordings")
	}
	if u.TemplatesNs <= until.UnixNano() && u.Templates > 0 {
		all = append(all, "face")
	}
	return strings.Join(all, ", ")
}

// formPeriods returns the form's retention period for each class of data, in months. A value that is not a
// number becomes 0, which is refused later.
func (v *requestContext) formPeriods() *command.Periods {
	of := func(name string) uint32 {
		n, _ := strconv.ParseUint(v.r.PostForm.Get(name), 10, 16)
		return uint32(n)
	}
	return &command.Periods{Pictures: of("pictures"), Templates: of("templates"), Results: of("results"), Recordings: of("recordings")}
}

func (v *requestContext) setRetention() error {
	return v.afterRetentionChange(v.Retention.Propose(v.ctx(), v.who, v.formPeriods()))
}

func (v *requestContext) approveRetention() error {
	_, err := v.Retention.Approve(v.ctx(), v.who, v.formPeriods(), v.idem)
	return v.back("retention-approved", err)
}

func (v *requestContext) withdrawRetention() error {
	_, err := v.Retention.Withdraw(v.ctx(), v.who, v.idem)
	return v.back("dropped", err)
}

func (v *requestContext) undoRetention() error {
	version, err := strconv.ParseUint(v.r.PostForm.Get("version"), 10, 64)
	if err != nil || version == 0 {
		return problem.New(problem.BadValue, "choose a version")
	}
	return v.afterRetentionChange(v.Retention.Undo(v.ctx(), v.who, version, v.idem))
}

// afterRetentionChange says whether new periods apply, or are only proposed.
func (v *requestContext) afterRetentionChange(r *command.Retention, err error) error {
	if r.GetNext() != nil {
		return v.back("waits", err)
	}
	return v.back("retention", err)
}

func (v *requestContext) setHold() error {
	in := v.r.PostForm
	until, err := v.parseDay("until", in.Get("until"), calendar.Zone.End)
	if err == nil {
		_, err = v.Retention.PlaceHold(v.ctx(), v.who, strings.TrimSpace(in.Get("held")), in.Get("reason"), until)
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Kind == problem.NotFound {
		p.Field = "held"
	}
	return v.back("held", err)
}

func (v *requestContext) liftHold() error {
	_, err := v.Retention.LiftHold(v.ctx(), v.who, v.r.PostForm.Get("held"))
	return v.back("lifted", err)
}
