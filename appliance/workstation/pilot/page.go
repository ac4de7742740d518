package pilot

import (
	"bytes"
	"cmp"
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/evaluation"
)

//go:embed page.html
var layout string

// maxDiffering limits the row numbers in each list of the private page.
const maxDiffering = 500

// sexHeader matches a column of the file that says better than a document what a person's sex is.
var sexHeader = regexp.MustCompile(`(?i)^(sex|gender|geschlecht|sexe|sexo|sesso)$`)

// page holds all that the template can reach, which is no row, and no question but those of its parts.
type page struct {
	IsPrivate                          bool
	Rows, Judged, Undated              int
	Day, Version, Pack, Rules, Devices string
	Settings                           SettingsUse
	Cores                              int
	Omitted                            []string
	AcceptsSpecimens, IsStarter        bool
	LacksRejected                      bool

	// Parts has the verifications and the document checks, if there are any.
	Parts                      []*part
	NotJudgedTable, Thresholds evaluation.Table
	ReasonTexts                map[string]string
	// HasFaces means that the page has results of verifications. HidesMatching means that the misses, which leave out whom the
	// bank rejected, would give those few away.
	HasFaces, HidesMatching    bool
	Matching                   *evaluation.Measurement
	Duplicates                 Duplicates
	MedianMS, P95MS, PerMinute float64
}

// part holds the results of one kind of session.
type part struct {
	IsDocumentCheck bool
	Answers         []answer // empty if there are too few people
	// Withheld names the bank's outcomes that are not shown apart, and LeftOut counts the rows that are in no figure.
	Withheld  []string
	LeftOut   int
	Rates     []rates
	Undivided []string // the subjects by which no group can be shown
}

// answer is a question with what explains it.
type answer struct {
	Question
	Reasons []Share
	// Differing holds the numbers of the rows to which Gatehouse gives the opposite outcome.
	Differing     []int
	MoreDiffering int
}

// rates holds the outcomes of the groups of a breakdown, and last those of all rows.
type rates struct {
	Subject string
	Groups  []groupRates
}

type groupRates struct {
	Name string
	Question
	// Liveness is the share of the judged rows whose selfie has failed liveness.
	Liveness Share
}

// subject is something that rows are grouped by.
type subject struct {
	name   string
	value  func(*row) string
	column int // its index in Input.groupBy, or -1
}

func (p *pilot) newPage() *page {
	r := &p.report
	return &page{
		Rows:             r.Rows,
		Judged:           r.Judged,
		Undated:          r.Undated,
		Day:              p.Now().Format(time.DateOnly),
		Version:          p.Version,
		Pack:             r.Pack,
		Rules:            p.Rules.version,
		Settings:         r.Settings,
		Devices:          strings.Join(p.Engine.DeviceNames(), ", "),
		Cores:            p.Engine.Cores(),
		Omitted:          p.Rules.omitted,
		AcceptsSpecimens: p.Verifier.AcceptsSpecimens(),
		IsStarter:        p.Engine.Pack().IsStarter(),
		LacksRejected:    r.LacksRejected(),
		NotJudgedTable:   r.notJudgedTable(),
		ReasonTexts:      p.Rules.policy.Rules.Texts(),
		Matching:         p.matching,
		Duplicates:       r.Duplicates,
		MedianMS:         r.MedianMS,
		P95MS:            r.P95MS,
		PerMinute:        r.PerMinute,
	}
}

func (p *pilot) addParts(out *page, newPart func([]*row) *part) {
	for i, rows := range [][]*row{p.verifications, p.documentChecks} {
		if len(rows) > 0 {
			part := newPart(rows)
			part.IsDocumentCheck = i == 1
			out.Parts = append(out.Parts, part)
		}
	}
}

// writePrivatePage writes PrivatePageFile.
func (p *pilot) writePrivatePage(b *bytes.Buffer) error {
	out, rows := p.newPage(), judged(p.verifications)
	out.IsPrivate, out.HasFaces = true, len(rows) > 0
	out.Thresholds = p.thresholdTable(rows)
	p.addParts(out, p.completePart)
	return evaluation.Render(b, layout, out)
}

// writePage writes PageFile.
func (p *pilot) writePage(b *bytes.Buffer) error {
	out, rows := p.newPage(), judged(withoutStragglers(p.verifications))
	rejected := filter(rows, (*row).isRejected)
	out.HasFaces = isLargeEnough(rows)
	out.HidesMatching = !isLargeEnough(filter(rows, (*row).isMated)) || (len(rejected) > 0 && !isLargeEnough(rejected))
	if !out.HidesMatching {
		out.Thresholds = p.thresholdTable(rows)
	}
	p.addParts(out, p.partToPassOn)
	return evaluation.Render(b, layout, out)
}

func (p *pilot) completePart(rows []*row) *part {
	out := &part{}
	for _, q := range ask(rows) {
		own := withOutcome(rows, q.BanksOutcome)
		a := newAnswer(q.BanksOutcome, own)
		for _, r := range filter(own, func(r *row) bool { return r.agreement() == stricter || r.agreement() == laxer }) {
			a.Differing = append(a.Differing, r.line)
		}
		a.MoreDiffering = max(0, len(a.Differing)-maxDiffering)
		a.Differing = a.Differing[:len(a.Differing)-a.MoreDiffering]
		out.Answers = append(out.Answers, a)
	}
	for _, s := range p.subjects() {
		out.Rates = append(out.Rates, newRates(s.name, groupRows(rows, s.value).sortByName(), rows))
	}
	return out
}

// partToPassOn treats the questions as breakdowns, and as the first ones, so that all other tables give way to them.
func (p *pilot) partToPassOn(all []*row) *part {
	kept := withoutStragglers(all)
	out, rows := &part{LeftOut: len(all) - len(kept)}, judged(kept)
	if !isLargeEnough(rows) {
		return out
	}
	byOutcome := newBreakdown(rows, func(r *row) string { return cmp.Or(r.banksOutcome(), noOutcome) }, nil)
	shown := []breakdown{byOutcome}
	if byOutcome.has(customerfile.Rejected) {
		shown = append(shown, newBreakdown(rows, func(r *row) string { return map[bool]string{true: customerfile.StatusFraud}[r.isFraud()] }, shown))
	}
	for _, q := range ask(rows) {
		switch banks := q.BanksOutcome; {
		case slices.ContainsFunc(shown, func(b breakdown) bool { return b.has(banks) }):
			out.Answers = append(out.Answers, newAnswer(banks, withOutcome(kept, banks)))
		case banks != noOutcome && banks != customerfile.Review:
			out.Withheld = append(out.Withheld, banks)
		}
	}
	if len(byOutcome[0].rows) > 0 {
		out.Answers = append(out.Answers, newAnswer("", kept))
	}
	for _, s := range p.subjects() {
		b := newBreakdown(rows, s.value, shown)
		if s.column >= 0 {
			p.hideNames(b, s.column)
		}
		shown = append(shown, b)
		if len(b) == 1 || (len(b) == 2 && b[1].name == unknown) {
			out.Undivided = append(out.Undivided, s.name)
		} else {
			out.Rates = append(out.Rates, newRates(s.name, b, rows))
		}
	}
	return out
}

func newAnswer(banks string, rows []*row) answer {
	reasons := map[string]int{}
	for _, r := range rows {
		for _, code := range r.Reasons {
			reasons[code]++
		}
	}
	return answer{Question: newQuestion(banks, rows), Reasons: rank(reasons, len(judged(rows)))}
}

func newRates(subject string, b breakdown, all []*row) rates {
	table := rates{Subject: subject}
	for _, g := range slices.Concat(b[1:], b[:1], breakdown{{"all rows", all}}) {
		if len(g.rows) > 0 {
			table.Groups = append(table.Groups, groupRates{usertext.OneLine(g.name), newQuestion("", g.rows), livenessShare(g.rows)})
		}
	}
	return table
}

// livenessShare counts attack and doubt alike, because the customer is asked again for both.
func livenessShare(rows []*row) Share {
	rows = judged(rows)
	return newShare("liveness", count(rows, func(r *row) bool {
		return slices.ContainsFunc(r.Reasons, func(code string) bool { return strings.HasPrefix(code, "liveness.") })
	}), len(rows))
}

// subjects prefers what the file says to what was read, because a document that cannot be read would leave its group, and flatter it.
func (p *pilot) subjects() []subject {
	read := func(name string, value func(*row) string) subject {
		return subject{name, func(r *row) string {
			if value(r) == "" && !r.IsRead {
				return unread
			}
			return value(r)
		}, -1}
	}
	all := []subject{
		read("document type", func(r *row) string { return strings.ReplaceAll(r.Type, "_", " ") }),
		read("issuer", func(r *row) string { return r.Issuer }),
		read("age", func(r *row) string { return r.Age }),
	}
	if !slices.ContainsFunc(p.Input.groupBy, func(c table.Column) bool { return sexHeader.MatchString(c.Header) }) {
		all = append(all, read("sex", func(r *row) string { return r.Sex }))
	}
	for i, c := range p.Input.groupBy {
		all = append(all, subject{c.Header, func(r *row) string { return r.past.Groups[i] }, i})
	}
	return all
}
