package screening

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Result is the result of screening against a tenant's lists. It is stored as encrypted JSON, so fields may
// be added but never renamed.
type Result struct {
	Names  []string `json:"names"` // the names screened
	Lists  []Source `json:"lists"`
	Hits   []Hit    `json:"hits"` // most likely first
	TookMS float64  `json:"took_ms"`
	// Candidates holds the next best entries of a manual search, most likely first. They are never stored.
	Candidates []Hit `json:"-"`
	// Missing is the reason why the screening is incomplete, or empty.
	Missing string `json:"missing,omitempty"`
	// KnownPEP means that the subject was judged a true match of a PEP entry, now or earlier.
	KnownPEP bool `json:"known_pep,omitempty"`
	// Current holds the list versions that the names of an open case were just compared with.
	// An approval must present them to the state machine. It is nil if there is no name.
	Current *command.Screened `json:"-"`
}

// Values of Result.Missing that block an approval.
const (
	Unloaded = ruleset.ListsUnloaded
	NoName   = ruleset.NoName
)

// Source identifies a list that was searched.
type Source struct {
	List      string    `json:"list"`
	Version   string    `json:"version"`
	Entries   uint64    `json:"entries"`
	Published time.Time `json:"published,omitzero"`
}

// Hit is a possible match, with the entry as it was at the time of screening.
type Hit struct {
	List    string  `json:"list"`
	Version string  `json:"version"`
	Matcher string  `json:"matcher"`
	Entry   string  `json:"entry"`
	Sum     string  `json:"sum"` // hash of the entry; a judgement applies while it is unchanged
	Score   float64 `json:"score"`
	Certain bool    `json:"certain,omitempty"`
	// Alert means that the hit needs review. Other hits are only recorded.
	Alert bool   `json:"alert"`
	Parts []Part `json:"parts"`
	EntrySummary
	// Group is shared by the hits of a result that mean one party. It changes if one of them does. See GroupHits.
	Group string `json:"-"`
	// Judged is a reviewer's earlier judgement: "same" or "other".
	Judged string `json:"judged,omitempty"`
	// Accepted means that two people have accepted this true match with enhanced due diligence.
	Accepted bool `json:"accepted,omitempty"`
	// ReversalBy is who proposes to reverse the true match of this entry, while a second person has yet to agree.
	ReversalBy string `json:"reversal_by,omitempty"`
	// MonitoredAt is when rescreening found the hit. It is zero for the hit of a verification.
	MonitoredAt time.Time `json:"monitored_at,omitzero"`
	// Facts has an element for each of the customer's parties that alerts.
	Facts []Facts `json:"facts,omitempty"`
	// Beyond means that the entry was judged a false positive, but on other facts.
	Beyond bool `json:"beyond,omitempty"`

	formerIDs []string
	usual     []Part // as in match.Hit
}

// Part is one component of a score.
type Part struct {
	What   match.Attribute `json:"what"`
	How    match.MatchType `json:"how"`
	Asked  string          `json:"asked,omitempty"`
	Listed string          `json:"listed,omitempty"`
	Bits   float64         `json:"bits"`
}

// EntrySummary holds an entry's data for display.
type EntrySummary struct {
	Kind          list.Kind `json:"kind"`
	Name          string    `json:"name"` // the name that matched
	Weak          bool      `json:"weak,omitempty"`
	Names         []string  `json:"names"`
	Births        []string  `json:"births,omitempty"`
	Nationalities []string  `json:"nationalities,omitempty"`
	Documents     []string  `json:"documents,omitempty"`
	Programs      []string  `json:"programs,omitempty"`
	Offices       []string  `json:"offices,omitempty"`   // each with its term
	Sanctions     []string  `json:"sanctions,omitempty"` // each with its authority and term
	Remarks       string    `json:"remarks,omitempty"`
	Until         string    `json:"valid_until,omitempty"`
	// Category is missing from hits that 0.3.0 stored, until Service.ApplyJudgements derives it.
	Category Category `json:"category,omitempty"`
	PEP      bool     `json:"pep,omitempty"` // politically exposed, whatever the category
}

// These are the judgements of a hit.
const (
	Same  = "same"  // true match
	Other = "other" // false positive
)

// Alerts counts the hits that need review, and are neither false positives nor accepted.
func (r *Result) Alerts() int {
	n := 0
	for _, h := range r.Hits {
		if h.IsOpenAlert() {
			n++
		}
	}
	return n
}

// IsOpenAlert reports whether a hit still needs a reviewer: it is neither a false positive nor accepted.
func (h *Hit) IsOpenAlert() bool { return h.Alert && h.Judged != Other && !h.Accepted }

const (
	// These limit the number and size of hits, because a result may take 256 KiB in the log.
	maxHits    = 20
	maxShown   = 20 // names, documents and the like
	maxRemarks = 1000
	maxValue   = 400 // characters of a name or another value: the longest published have some 300
	maxTerms   = 8   // offices, and sanctions
	maxTerm    = 200 // characters of each
)

// Search screens against a tenant's lists. It returns nil if no list is active or required. If subject is
// set, its earlier judgements apply. Several queries are identities of one person: each is scored separately,
// and the strongest hit per entry is kept.
func (s *Service) Search(ctx context.Context, tenant, subject string, queries ...match.Query) (*Result, error) {
	return s.search(ctx, tenant, subject, nil, queries...)
}

// search implements Search, and with a request also a manual search.
func (s *Service) search(ctx context.Context, tenant, subject string, manual *NameRequest, queries ...match.Query) (*Result, error) {
	start := s.Now()
	lists, err := s.activeLists(tenant)
	if err != nil {
		return nil, err
	}
	settings, err := s.settings(tenant)
	if err != nil || len(lists) == 0 && len(settings.Required) == 0 {
		return nil, err
	}
	r := &Result{Lists: []Source{}, Hits: []Hit{}}
	for _, q := range queries {
		r.Names = append(r.Names, q.Names...)
	}
	for _, l := range lists {
		one := Source{List: l.Name, Version: l.Active.Id, Entries: l.Active.Entries}
		if l.Active.PublishedNs > 0 {
			one.Published = time.Unix(0, l.Active.PublishedNs).UTC()
		}
		r.Lists = append(r.Lists, one)
	}
	r.Missing = settings.missing(lists, start)
	if len(lists) == 0 {
		return r, nil
	}
	if len(r.Names) == 0 && manual == nil {
		r.Missing = NoName
		return r, nil
	}
	snap, err := s.cache.get(ctx, tenant, lists)
	if err != nil {
		if ctx.Err() != nil || errors.Is(err, ErrLoading) || errors.Is(err, keys.ErrSealed) {
			return nil, err
		}
		r.Missing = Unloaded
		return r, nil
	}
	bar := settings.thresholds(snap.counts)
	if manual != nil && manual.Threshold != nil {
		bar = thresholds{*manual.Threshold, *manual.Threshold}
	}
	for _, q := range queries {
		if q.Least = bar.minScore(); manual != nil {
			q.Least = MinThreshold
		}
		hits, err := snap.index.Search(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, h := range hits {
			e := snap.entry(h.List, h.Entry)
			if e == nil || e.Until != "" && e.Until < start.UTC().Format(time.DateOnly) {
				continue
			}
			chosen := manual != nil && manual.Threshold != nil && h.Score >= *manual.Threshold // on a weak alias too
			if alert := chosen || bar.isAlert(h, e); alert || h.Score >= match.Note || h.Certain || h.Fits {
				r.Hits = addHit(r.Hits, newHit(h, e, alert).of(q.Births))
			} else if manual != nil && len(r.Candidates) < maxHits {
				r.Candidates = append(r.Candidates, newHit(h, e, false))
			}
		}
	}
	if len(queries) > 1 {
		slices.SortStableFunc(r.Hits, byScore)
	}
	if err := s.judgeResult(tenant, subject, r); err != nil {
		return nil, err
	}
	r.trim()
	GroupHits(r.Hits)
	GroupHits(r.Candidates)
	r.TookMS = float64(s.Now().Sub(start).Microseconds()/100) / 10
	return r, nil
}

// addHit adds h to hits. Of two hits of one entry it keeps the alert, or else the higher score.
func addHit(hits []Hit, h Hit) []Hit {
	switch i := slices.IndexFunc(hits, h.sameEntry); {
	case i < 0:
		return append(hits, h)
	case h.Alert && hits[i].Alert:
		hits[i] = merged(hits[i], h)
	case h.Alert, h.Alert == hits[i].Alert && h.Score > hits[i].Score:
		hits[i] = h
	}
	return hits
}

func (h *Hit) sameEntry(o Hit) bool { return o.List == h.List && o.Entry == h.Entry }

func byScore(a, b Hit) int { return cmp.Compare(b.Score, a.Score) }

// trim keeps at most maxHits hits. Whatever their scores, it prefers alerts that nobody has judged, and then
// true matches.
func (r *Result) trim() {
	rank := func(h *Hit) int {
		return slices.Index([]bool{h.Alert && h.Judged == "", h.Alert && h.Judged == Same, true}, true)
	}
	var room [3]int
	for i := range r.Hits {
		room[rank(&r.Hits[i])]++
	}
	left := maxHits
	for i := range room {
		room[i] = min(room[i], left)
		left -= room[i]
	}
	r.Hits = slices.DeleteFunc(r.Hits, func(h Hit) bool {
		room[rank(&h)]--
		return room[rank(&h)] < 0
	})
}

// MergeLater adds the alerts of a later screening, which replace the hits of changed entries. r may be nil.
func (r *Result) MergeLater(later ...Hit) *Result {
	for _, h := range later {
		if !h.Alert {
			continue
		}
		if r == nil {
			r = &Result{Lists: []Source{}}
		}
		i := slices.IndexFunc(r.Hits, h.sameEntry)
		switch {
		case i < 0:
			r.Hits = append(r.Hits, h)
		case r.Hits[i].Sum != h.Sum || !r.Hits[i].Alert:
			h.MonitoredAt = cmp.Or(h.MonitoredAt, r.Hits[i].MonitoredAt) // see staysRaised
			r.Hits[i] = h
		default:
			r.Hits[i] = merged(r.Hits[i], h)
		}
		slices.SortStableFunc(r.Hits, byScore)
	}
	return r
}

// MergeEarlier adds the alerts of an earlier screening, unless r has one on another form of the entry. r may be nil.
func (r *Result) MergeEarlier(earlier ...Hit) *Result {
	for _, h := range earlier {
		if r == nil || !slices.ContainsFunc(r.Hits, func(o Hit) bool { return o.Alert && h.sameEntry(o) && o.Sum != h.Sum }) {
			r = r.MergeLater(h)
		}
	}
	return r
}

// HasAlert reports whether r already has an alert for the entry of h, as that entry is now. r may
// be nil.
func (r *Result) HasAlert(h Hit) bool {
	return r != nil && slices.ContainsFunc(r.Hits, func(o Hit) bool {
		return o.Alert && h.sameEntry(o) && o.Sum == h.Sum && isCovered(h.facts(), o.facts())
	})
}

// Versions returns the versions of the lists that were searched. r may be nil.
func (r *Result) Versions() *command.Screened {
	all := &command.Screened{}
	if r != nil {
		for _, l := range r.Lists {
			all.Versions = append(all.Versions, l.Version)
		}
	}
	return all
}

func newHit(h match.Hit, e *list.Entry, alert bool) Hit {
	out := Hit{List: h.List, Version: h.Version, Matcher: h.Matcher, Entry: h.Entry, Sum: hex.EncodeToString(e.Sum[:]), Score: h.Score, Certain: h.Certain,
		Alert: alert, EntrySummary: summariseEntry(e, h.Alias), Parts: []Part{}, formerIDs: e.FormerIDs}
	for _, p := range h.Parts {
		p.Listed = clip(p.Listed, maxValue)
		if p.How == match.Fits && !alert && !h.Weak {
			p.How = match.Common
		}
		out.Parts = append(out.Parts, Part(p))
	}
	for _, p := range h.Usual {
		p.Listed = clip(p.Listed, maxValue)
		out.usual = append(out.usual, Part(p))
	}
	return out
}

// of returns the hit with the facts of a party who has these dates of birth.
func (h Hit) of(births []list.Date) Hit {
	if h.Alert {
		h.Facts = []Facts{factsOf(h.judgedParts(), births)}
	}
	return h
}

// Summarise returns an entry's data for display.
func Summarise(e *list.Entry) EntrySummary { return summariseEntry(e, 0) }

// summariseEntry returns an entry's data for display. Every value is bounded, so that a hit always fits into
// a log entry.
func summariseEntry(e *list.Entry, name int) EntrySummary {
	l := EntrySummary{Kind: e.Kind, Name: clip(e.Names[name].Text, maxValue), Weak: e.Names[name].Weak, Nationalities: e.Nationalities, Remarks: e.Remarks}
	for _, n := range e.Names[:min(len(e.Names), maxShown)] {
		l.Names = append(l.Names, clip(n.Text, maxValue))
	}
	for _, b := range e.Births[:min(len(e.Births), maxShown)] {
		l.Births = append(l.Births, b.String())
	}
	for _, d := range e.Documents[:min(len(e.Documents), maxShown)] {
		l.Documents = append(l.Documents, clip(d.String(), maxValue))
	}
	for _, p := range e.Programs[:min(len(e.Programs), maxShown)] {
		l.Programs = append(l.Programs, clip(p, maxValue))
	}
	l.Remarks, l.Until = clip(l.Remarks, maxRemarks), e.Until
	l.Category, l.PEP = categoriseEntry(e)
	if e.Terms != nil {
		l.Offices, l.Sanctions = clipTerms(e.Terms.Offices), clipTerms(e.Terms.Sanctions)
	}
	return l
}

func clipTerms(all []string) (shown []string) {
	for _, text := range all[:min(len(all), maxTerms)] {
		shown = append(shown, clip(text, maxTerm))
	}
	if len(all) > maxTerms {
		shown = append(shown, fmt.Sprintf("and %d more", len(all)-maxTerms))
	}
	return shown
}
