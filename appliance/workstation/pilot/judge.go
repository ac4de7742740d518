package pilot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
)

// askedAgain is the outcome of a retake. The others are those of a customerfile.History.
const askedAgain = "asked again"

// noSingleDocument is the cause for which a row is not judged if its file has many pages.
const noSingleDocument = "its pages hold no identity document, or several"

func outcomes() []string {
	return []string{customerfile.Approved, askedAgain, customerfile.Review, customerfile.Rejected}
}

// verdict is what the report needs of a verification.
type verdict struct {
	Outcome                string   // empty if the row was not judged
	Reasons                []string // their codes
	Day                    string
	Type, Issuer, Age, Sex string
	IsRead                 bool     // the holder's data could be read from the document
	Similarity             *float64 // of portrait and selfie; nil if they were not fit to be compared
	OnlyFace               bool     // nothing but a doubtful face match keeps the row from being approved
	Milliseconds           float64
}

// judge fills in a row's verdict, or why it has none. The verdict comes from the working file if nothing that it depends
// on has changed. An error is not the row's fault.
func (p *pilot) judge(ctx context.Context, r *row) (resumed bool, err error) {
	in, day := p.loadEvidence(r), cmp.Or(r.past.Onboarded, p.Now().UTC())
	defer func() { r.Age = cmp.Or(ageBand(measurement.Age(r.expected.Birth, day)), r.Age) }() // The file knows it also if nothing is read.
	if r.skipped != "" {
		return false, nil
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%s %q %d %x %x %x", r.kind(), in.Expected, r.past.Onboarded.Unix(),
		sha256.Sum256(in.Document), sha256.Sum256(in.DocumentBack), sha256.Sum256(in.Selfie)))
	var rec *record
	if r.at, resumed = p.journal.earlier[key]; resumed {
		rec, err = p.journal.read(r.at)
	} else if rec, err = p.verify(ctx, r.kind(), in, day); err == nil {
		r.at, err = p.journal.append(key, rec)
	}
	if unclear, ok := errors.AsType[*measurement.PagesError](err); ok {
		r.skipped, r.detail = noSingleDocument, unclear.Error()
		return false, nil
	}
	if errors.As(err, new(*measurement.InputError)) {
		r.skipped, r.detail = undecodable, err.Error()
		return false, nil
	}
	if err == nil {
		r.verdict = rec.Verdict
	}
	return resumed, err
}

// kind returns the kind of session that a node would have for the row's pictures.
func (r *row) kind() string {
	if r.past.Selfie == "" {
		return state.KindDocument
	}
	return state.KindIdentity
}

func (p *pilot) loadEvidence(r *row) measurement.Evidence {
	if r.skipped == "" && r.past.Front == "" {
		r.skipped = noDocument
	}
	read := func(path string) []byte {
		if path == "" || r.skipped != "" {
			return nil
		}
		content, err := p.Read(path)
		if err != nil {
			r.skipped, r.detail = unopened, err.Error()
		}
		return content
	}
	return measurement.Evidence{
		Document:     read(r.past.Front),
		DocumentBack: read(r.past.Back),
		Selfie:       read(r.past.Selfie),
		Expected:     r.expected,
		Filed:        true,
	}
}

// decide decides as a node does that has no customers and no lists.
func (p *pilot) decide(ctx context.Context, kind string, in measurement.Evidence, day time.Time) (*measurement.Measurements, *measurement.Result, error) {
	tenants := p.Verifier.WithPolicy(&p.Rules.policy.Policy).WithLayouts(p.Rules.policy.Layouts).WithTrust(p.Rules.settings.trust)
	run, err := tenants.WithScope(measurement.Scope{Kind: kind}).WithPastDay(day).Start(ctx, in)
	if err != nil {
		return nil, nil, err
	}
	m, err := run.Wait()
	if err != nil {
		return nil, nil, err
	}
	m.SkipCounterfactual()
	var nobody *measurement.SearchResult
	if m.Template().Vector != nil {
		nobody = &measurement.SearchResult{Applicants: &measurement.ListResult{}, Documents: 1, MaxDocuments: 2}
	}
	result, err := m.WithConnectorAnswers(p.Rules.answersFor(m.Document(), in.Selfie != nil)).Decide(ctx, nobody)
	return m, result, err
}

// verify returns what the working file keeps of a decision.
func (p *pilot) verify(ctx context.Context, kind string, in measurement.Evidence, day time.Time) (*record, error) {
	m, result, err := p.decide(ctx, kind, in, day)
	if err != nil {
		return nil, err
	}
	rec := &record{
		Verdict:  newVerdict(result, day),
		Identity: measurement.IdentityOf(result.Document),
		Selfie:   encodeVector(m.UsableTemplate().Vector),
		Portrait: encodeVector(m.PortraitTemplate().Vector),
	}
	if rec.Identity == nil && in.Expected.Name != "" {
		rec.Identity = append(rec.Identity, person.NewIdentity(in.Expected.Name, in.Expected.Birth))
	}
	return rec, nil
}

func newVerdict(r *measurement.Result, day time.Time) verdict {
	a := measurement.Attributes(r.Document, day)
	v := verdict{
		Outcome:      outcomeOf(r),
		Day:          day.Format(time.DateOnly),
		Type:         a.DocumentType,
		Issuer:       a.Issuer,
		Age:          ageBand(a.Age),
		Milliseconds: r.TimingsMS["total"],
	}
	if holder := r.Document.UsableIdentity(); holder != nil {
		v.IsRead = true
		v.Sex = map[string]string{"F": "female", "M": "male"}[holder.Sex]
	}
	v.OnlyFace = v.Outcome == customerfile.Review
	for _, reason := range r.Reasons {
		v.OnlyFace = v.OnlyFace && reason.Signal == ruleset.Match
		if !slices.Contains(v.Reasons, reason.Code) {
			v.Reasons = append(v.Reasons, reason.Code)
		}
	}
	isCopy := slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool { return reason.Signal == ruleset.NotDocument })
	for _, s := range r.Signals {
		if s.Name == ruleset.Match && !isCopy {
			v.Similarity = s.Value
		}
	}
	return v
}

// outcomeOf returns what becomes of a session's first try.
func outcomeOf(r *measurement.Result) string {
	switch {
	case r.Decision == ruleset.Accepted:
		return customerfile.Approved
	case r.Decision == ruleset.Rejected:
		return customerfile.Rejected
	case standing.AsksForRetake(r):
		return askedAgain
	}
	return customerfile.Review
}

// ageBand returns names that sort by age.
func ageBand(age *int) string {
	switch {
	case age == nil:
		return ""
	case *age < 25:
		return "24 and under"
	case *age >= 65:
		return "65 and over"
	}
	from := (*age-5)/10*10 + 5
	return fmt.Sprintf("%d to %d", from, from+9)
}
