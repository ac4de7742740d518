package console

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/ui"
)

// addScreening adds the customer's screening history to the page of a case, and says if ongoing monitoring has
// opened the case. It returns the case's hits.
func (v *requestContext) addScreening(p *ui.Case, c *review.Case) (r *screening.Result, err error) {
	if r, p.Origin, err = v.Reviews.Hits(v.ctx(), c); err != nil {
		return nil, err
	}
	p.Origin = ui.Day(p.Origin)
	if p.Origin != "" && p.Decision != nil {
		p.Decision.Nearest = "" // it is about the verification, which is not why the case is open
	}
	history, err := v.Reviews.HistoryOf(v.who, c.Subject)
	if err != nil {
		return nil, err
	}
	p.Screening = v.historyView(history)
	return r, nil
}

// addHits adds the hits of a claimed case in their groups, and what they mean for an approval. r may be nil.
func (v *requestContext) addHits(p *ui.Case, c *review.Case, r *screening.Result, who *screenedPerson) error {
	if r == nil {
		return nil
	}
	for _, hits := range r.Groups() {
		g := ui.HitGroup{ID: hits[0].Group}
		for _, h := range hits {
			one := ui.CaseHit{Hit: hitView(&h, who), ListName: h.List}
			one.List = wording.List(h.List)
			if h.ReversalBy != "" {
				one.ReversalBy = v.Staff.Name(v.who.Tenant, h.ReversalBy)
			}
			if g.Hits = append(g.Hits, one); h.Alert {
				g.Alerts++
			}
		}
		p.Groups = append(p.Groups, g)
	}
	slices.SortStableFunc(p.Groups, func(a, b ui.HitGroup) int { return min(b.Alerts, 1) - min(a.Alerts, 1) })
	p.Unjudged = slices.ContainsFunc(r.Hits, func(h screening.Hit) bool { return h.Alert && h.Judged == "" })
	p.MayJudge = v.who.CanAccess(v.pages["judgeHit"].Route)
	if r.Missing == screening.Unloaded {
		return nil
	}
	held, err := v.Reviews.Clearance(v.ctx(), c)
	if err != nil {
		return err
	}
	p.Sanctioned, p.NeedsDiligence = len(held.Sanctioned) > 0, len(held.Sanctioned) == 0 && len(held.Unaccepted) > 0
	p.Unjudged = p.Unjudged || held.OpenIn != ""
	p.Cleared = hasClearedAlerts(p, c, r)
	if first := c.Accepting(); first != nil && len(first.Diligence) > 0 && p.NeedsDiligence {
		p.Accepting = v.Staff.Name(v.who.Tenant, first.By.GetId())
	}
	return nil
}

func judgementText(h *screening.Hit) string {
	if h.Accepted {
		return "True match, accepted"
	}
	return map[string]string{screening.Same: "True match", screening.Other: "False positive"}[h.Judged]
}

func (v *requestContext) historyView(h *review.ScreeningHistory) ui.ScreeningHistory {
	out := ui.ScreeningHistory{KnownPEP: h.KnownPEP}
	for _, e := range h.Events {
		row := ui.ScreeningEvent{At: e.At, What: screening.DescribeEvent(e.Kind), Rationale: e.Note, List: wording.List(e.List), Version: e.Version,
			Entry: e.Entry, Name: e.Name}
		if e.By != "" {
			row.Who = v.Staff.Name(v.who.Tenant, e.By)
		}
		if e.Category != "" {
			row.Category = e.Category.Label()
		}
		if e.Score > 0 {
			row.Score = fmt.Sprintf("%.2f", e.Score)
		}
		out.Events = append(out.Events, row)
	}
	return out
}

// judgeHit records a judgement. The form is that of the decision, whose other fields stay as they were typed.
func (v *requestContext) judgeHit() error {
	of, in := v.r.PathValue("case"), v.r.PostForm
	// The button's value is "JUDGEMENT GROUP", followed by " LIST ENTRY" if it is about one entry only.
	pressed := append(strings.SplitN(in.Get("judge"), " ", 4), "", "", "")
	j := review.Judgement{Judgement: pressed[0], List: pressed[2], Entry: pressed[3], Rationale: in.Get("rationale." + pressed[1])}
	if j.List == "" {
		j.Group = pressed[1]
	}
	if strings.TrimSpace(j.Rationale) == "" {
		return problem.New(problem.BadValue, "a judgement needs a rationale").WithField("rationale." + pressed[1]).
			WithAdvice("say why the entry is or is not this customer")
	}
	r, err := whileClaimed(v, of, func() (*screening.Result, error) { return v.Reviews.Judge(v.ctx(), v.who, of, j, v.idem) })
	if err != nil {
		return err
	}
	v.keepInput("rationale." + pressed[1])
	if slices.ContainsFunc(r.Hits, func(h screening.Hit) bool { return h.Group == pressed[1] && h.ReversalBy == v.who.Client }) {
		return v.redirect("/console/cases/"+of, "done", "reversal")
	}
	return v.back("judged", nil)
}
