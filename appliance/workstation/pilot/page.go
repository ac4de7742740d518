package pilot

import (
	"bytes"
	_ "embed"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/workstation/evaluation"
)

//go:embed page.html
var layout string

// maxDiffering limits the row numbers on the page.
const maxDiffering = 500

// page holds all that the template can reach, which is no row.
type page struct {
	Report
	Day, Version, Pack, Rules, Devices string
	Cores                              int
	Omitted                            []string
	AcceptsSpecimens, IsLargeEnough    bool
	IsStarter                          bool

	AgreementTable, NotJudgedTable, Thresholds evaluation.Table

	Reasons       []Share
	ReasonTexts   map[string]string
	Rates         []rates
	Undivided     []string // the subjects by which no group can be shown
	Matching      *evaluation.Measurement
	Differing     []int
	MoreDiffering int
}

// rates holds the outcomes of the groups of a breakdown.
type rates struct {
	Subject string
	Groups  []groupRates
}

type groupRates struct {
	Name     string
	Outcomes []Share
}

func (p *pilot) writePage(b *bytes.Buffer) error {
	rows := p.judged()
	out := &page{
		Report:           p.report,
		Day:              p.Now().Format(time.DateOnly),
		Version:          p.Version,
		Pack:             p.Engine.Pack().Name(),
		Rules:            p.Rules.version,
		Devices:          strings.Join(p.Engine.DeviceNames(), ", "),
		Cores:            p.Engine.Cores(),
		Omitted:          p.Rules.omitted,
		AcceptsSpecimens: p.Verifier.AcceptsSpecimens(),
		IsStarter:        p.Engine.Pack().IsStarter(),
		IsLargeEnough:    isLargeEnough(rows),
		NotJudgedTable:   p.report.notJudgedTable(),
		Thresholds:       p.thresholdTable(rows),
		ReasonTexts:      p.Rules.policy.Rules.Texts(),
		Matching:         p.matching,
	}
	reasons := map[string]int{}
	for _, r := range rows {
		for _, code := range r.Reasons {
			reasons[code]++
		}
	}
	out.Reasons = rank(reasons, len(rows))
	if compared := withBanksOutcome(rows); isLargeEnough(compared) {
		out.AgreementTable = p.report.agreementTable()
		differing := slices.DeleteFunc(compared, func(r *row) bool { return r.agreement() == agrees })
		for _, r := range differing[:min(len(differing), maxDiffering)] {
			out.Differing = append(out.Differing, r.line)
		}
		out.MoreDiffering = len(differing) - len(out.Differing)
	}
	p.addRates(out, rows)
	return evaluation.Render(b, layout, out)
}

func (p *pilot) addRates(out *page, rows []*row) {
	subjects := []string{"the bank's outcome", "document type", "issuer", "age", "sex"}
	var shown []breakdown
	for i := range subjects {
		value := func(r *row) string {
			return []string{r.past.Outcome, strings.ReplaceAll(r.Type, "_", " "), r.Issuer, r.Age, r.Sex}[i]
		}
		shown = append(shown, newBreakdown(rows, value, shown))
	}
	for i, c := range p.Input.groupBy {
		b := newBreakdown(rows, func(r *row) string { return r.past.Groups[i] }, shown)
		p.hideNames(b, i)
		shown, subjects = append(shown, b), append(subjects, c.Header)
	}
	for i, b := range shown {
		if len(b) == 1 || len(b) == 2 && b[1].name == unknown {
			out.Undivided = append(out.Undivided, subjects[i])
			continue
		}
		table := rates{Subject: subjects[i]}
		for _, g := range slices.Concat(b[1:], b[:1]) {
			if len(g.rows) > 0 {
				table.Groups = append(table.Groups, groupRates{g.name, outcomeShares(g.rows)})
			}
		}
		out.Rates = append(out.Rates, table)
	}
}
