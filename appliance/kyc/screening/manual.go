package screening

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
)

// NameRequest is a manual search, which is not tied to a customer. It needs a name or a document number.
type NameRequest struct {
	Name          string
	Kind          list.Kind // empty: any
	Birth         string    // YYYY-MM-DD, as far as known
	Nationalities []string
	Documents     []string
	Threshold     *float64 // score from which a hit is an alert; nil means the tenant's thresholds
}

const (
	// maxNameLength is the character limit of a name. The longest listed names have about 300.
	maxNameLength = 400
	// MinThreshold is the lowest threshold of a manual search, and the lowest score of its candidates. One shared
	// word that is not very common reaches it.
	MinThreshold = 0.5
)

func (q *NameRequest) query() (match.Query, error) {
	out := match.Query{Kind: q.Kind, Nationalities: q.Nationalities, Documents: q.Documents}
	switch {
	case utf8.RuneCountInString(q.Name) > maxNameLength, strings.TrimSpace(q.Name) == "" && len(q.Documents) == 0:
		return out, problem.New(problem.BadValue, "name must have 1 to %d characters, unless a document number is given", maxNameLength).WithField("name")
	case strings.TrimSpace(q.Name) != "":
		out.Names = []string{q.Name}
	case !slices.ContainsFunc(q.Documents, match.IsDocumentNumber):
		return out, problem.New(problem.BadValue, "a document number must have at least 5 letters or digits to be searched alone").WithField("documents")
	}
	if strings.ContainsFunc(q.Name, unicode.IsDigit) { // people type a number where the name belongs
		out.Documents = append(slices.Clone(q.Documents), q.Name)
	}
	if !slices.Contains([]list.Kind{"", list.Person, list.Organisation, list.Vessel, list.Aircraft}, q.Kind) {
		return out, problem.New(problem.BadValue, "kind must be person, organisation, vessel or aircraft").WithField("kind")
	}
	if t := q.Threshold; t != nil && !(*t >= MinThreshold && *t <= 1) {
		return out, problem.New(problem.BadValue, "threshold must be a score from %g to 1, such as 0.8", MinThreshold).WithField("threshold")
	}
	if q.Birth != "" {
		b, ok := party.ParseDate(q.Birth)
		if !ok {
			return out, problem.New(problem.BadValue, "birth_date must be a date like 1974-08-12, 1974-08 or 1974").WithField("birth_date")
		}
		out.Births = []list.Date{b}
	}
	return out, nil
}

// dropUnusable removes the details that could only lower the score of a true match, and describes all that
// cannot be compared. These are not errors, because released versions accepted them. The descriptions go into
// the audit log, so they do not repeat the values.
func dropUnusable(q *match.Query, now time.Time) (ignored []string) {
	if len(q.Names) > 0 && !strings.ContainsFunc(q.Names[0], func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
		ignored = append(ignored, "the name has no letter or digit")
	}
	// It is already tomorrow in some time zones.
	if len(q.Births) > 0 && q.Births[0].String() > now.UTC().AddDate(0, 0, 1).Format(time.DateOnly) {
		q.Births, ignored = nil, append(ignored, "the date of birth is in the future and was ignored")
	}
	var codes []string
	for _, n := range q.Nationalities {
		if code := country.Parse(n).Alpha2(); code != "" {
			codes = append(codes, code)
		}
	}
	if len(codes) < len(q.Nationalities) {
		ignored = append(ignored, "a nationality is not a known country and was ignored")
	}
	q.Nationalities = codes
	return ignored
}

// ScreenName runs a manual search. Before it returns, it records a commitment to the name, or without a name to
// the document numbers, in the audit log; the returned salt opens it.
func (s *Service) ScreenName(ctx context.Context, c access.Caller, q NameRequest, idem *proposal.Idempotency) (r *Result, salt []byte, err error) {
	query, err := q.query()
	if err != nil {
		return nil, nil, err
	}
	ignored := dropUnusable(&query, s.Now())
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, nil, err
	}
	if settings, err := s.settings(c.Tenant); err != nil {
		return nil, nil, err
	} else if settings.ClosedToOperators && !c.HasRole(access.Reviewer) && !c.HasRole(access.Compliance) {
		return nil, nil, problem.New(problem.Forbidden, "only reviewers and compliance can screen a name").
			WithAdvice("give a system that screens payments a key with the role reviewer")
	}
	if r, err = s.search(ctx, c.Tenant, "", &q, query); err != nil {
		return nil, nil, err
	}
	if r == nil {
		r = &Result{Missing: NoList}
	}
	if r.Missing != "" {
		ignored = slices.Insert(ignored, 0, r.Missing)
	}
	r.Missing = strings.Join(ignored, "; ")
	e := proposal.Event(c, audit.ScreeningPerform, "request", c.Request)
	e.Facts = map[string]string{"candidates": strconv.Itoa(len(r.Candidates))}
	if q.Threshold != nil {
		e.Facts["threshold"] = strconv.FormatFloat(*q.Threshold, 'f', -1, 64)
	}
	s.AddToEvent(e, r)
	asked := audit.Opening{Field: "name", Value: q.Name}
	if len(query.Names) == 0 {
		asked = audit.Opening{Field: "documents", Value: strings.Join(q.Documents, "\n")}
	}
	opened, err := s.AddDetachedCommitments(e, c.Tenant, asked)
	if err != nil {
		return nil, nil, err
	}
	return r, opened[0].R[:], s.RecordIdempotent(ctx, c, idem, e)
}
