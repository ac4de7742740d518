package screening

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Facts is what one party of a customer has in common with an entry. A false positive covers only the facts that were judged.
// It is stored as encrypted JSON.
type Facts struct {
	Words  []string `json:"words,omitempty"` // of the party's name, sorted
	Births []string `json:"births,omitempty"`
	// Agreeing holds the strength of each agreement. It leaves out how rare a word is, which changes with the lists.
	Agreeing map[string]float64 `json:"agreeing,omitempty"`
}

func factsOf(parts []Part, births []list.Date) Facts {
	f := Facts{Agreeing: map[string]float64{}}
	for _, b := range births {
		f.Births = append(f.Births, b.String())
	}
	for _, p := range parts {
		if p.What == match.Word {
			f.Words = append(f.Words, strings.Fields(strings.ToLower(p.Asked))...)
		}
		switch k := string(p.What) + " " + p.Listed; {
		case p.Bits <= 0 || p.What == match.Name:
		case p.What == match.Birth:
			f.Agreeing[k] = p.Bits
		case p.How == match.Same || p.How == match.Script:
			f.Agreeing[k] = 2
		default:
			f.Agreeing[k] = 1
		}
	}
	slices.Sort(f.Words)
	return f
}

// covers reports whether now is about the same party as f, and agrees with the entry no better.
func (f Facts) covers(now Facts) bool {
	sameBirth := slices.ContainsFunc(now.Births, func(a string) bool {
		return slices.ContainsFunc(f.Births, func(b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) })
	})
	otherBirth := !sameBirth && len(f.Births) > 0 && len(now.Births) > 0
	if otherBirth || !sameBirth && !containsAll(f.Words, now.Words) && !containsAll(now.Words, f.Words) {
		return false
	}
	for k, strength := range now.Agreeing {
		isSameName := strings.HasPrefix(k, string(match.Word)) && slices.Equal(f.Words, now.Words) // another matcher may pair its words differently
		if strength > f.Agreeing[k] && !isSameName {
			return false
		}
	}
	return true
}

func containsAll(all, some []string) bool {
	return !slices.ContainsFunc(some, func(word string) bool { return !slices.Contains(all, word) })
}

// judgedParts returns the parts that a judgement is about. They stay the same when a newer matcher finds a better way to read a name.
func (h *Hit) judgedParts() []Part {
	if h.usual != nil {
		return h.usual
	}
	return h.Parts
}

// facts returns the facts of a hit. Earlier releases stored only the parts of its strongest party.
func (h *Hit) facts() []Facts {
	if h.Facts != nil || len(h.Parts) == 0 {
		return h.Facts
	}
	return []Facts{factsOf(h.Parts, nil)}
}

// merged returns the stronger of two alerts on one entry, with the facts of both.
func merged(a, b Hit) Hit {
	all := slices.Clone(a.facts())
	for _, f := range b.facts() {
		if !slices.ContainsFunc(all, func(o Facts) bool { return reflect.DeepEqual(o, f) }) {
			all = append(all, f)
		}
	}
	if b.Score > a.Score || !isCovered(b.facts(), a.facts()) && b.Score == a.Score {
		b.MonitoredAt = cmp.Or(b.MonitoredAt, a.MonitoredAt)
		a = b
	}
	a.Facts = all
	return a
}

func isCovered(now, judged []Facts) bool {
	return !slices.ContainsFunc(now, func(f Facts) bool { return !slices.ContainsFunc(judged, func(j Facts) bool { return j.covers(f) }) })
}

// isBeyond reports whether a hit has facts that the false positive j on its entry does not cover.
func (s *Service) isBeyond(tenant, subject string, h *Hit, j *command.Judgement) (bool, error) {
	if !h.Alert {
		return false, nil
	}
	history, err := state.Read(s.State, func(v *state.View) ([]*command.ScreeningRecord, error) { return v.ScreeningHistory(tenant, subject) })
	if err != nil {
		return false, err
	}
	var judged []Facts
	var oldNs int64 // of the latest judgement that has not recorded its facts
	for _, r := range history {
		// The sum identifies the entry, which may have been judged under several of its IDs.
		if r.List != h.List || (r.Kind != state.RecordFalsePositive && r.Kind != state.RecordReversed) {
			continue
		}
		if !isKeyedName(r.Entry) && !bytes.Equal(r.Sum, j.Sum) {
			continue
		}
		was, err := s.openHit(tenant, r)
		if err != nil {
			return false, err
		}
		if isKeyedName(r.Entry) && was.Sum != hex.EncodeToString(j.Sum) {
			continue
		}
		if judged = append(judged, was.Facts...); was.Facts == nil {
			oldNs = max(oldNs, r.AtNs)
		}
	}
	if judged == nil { // also if the record has stayed with a subject that was linked then
		oldNs = j.AtNs
	}
	if covered := isCovered(h.facts(), judged); covered || oldNs == 0 {
		return !covered, nil
	}
	sessions, err := state.Read(s.State, func(v *state.View) ([]*command.Session, error) { return v.SessionsOfPerson(tenant, subject) })
	if err != nil {
		return false, err
	}
	mayBeNewer := func(x *command.Session) bool {
		return max(x.CreatedNs, x.SubmittedNs, x.FinishedNs) > oldNs || state.IsMonitoring(x) || x.State == state.InReview
	}
	if !slices.ContainsFunc(sessions, mayBeNewer) {
		return false, nil // nothing has come in since
	}
	onFile, err := s.factsOnFile(tenant, sessions, h, history, oldNs)
	return !isCovered([]Facts{factsOf(h.judgedParts(), nil)}, append(judged, onFile...)), err
}

// factsOnFile returns the facts of a person's hits on the entry of h that were stored by a time.
func (s *Service) factsOnFile(tenant string, sessions []*command.Session, h *Hit, history []*command.ScreeningRecord, ns int64) (all []Facts, err error) {
	for _, r := range history {
		if r.List == h.List && r.Entry == h.Entry && r.AtNs <= ns {
			was, err := s.openHit(tenant, r)
			if err != nil {
				return nil, err
			}
			all = append(all, was.facts()...)
		}
	}
	for _, row := range sessions {
		if row.CreatedNs > ns || row.Outcome == "" || state.IsReauthentication(row) {
			continue
		}
		u, err := s.subjectKey(tenant, row.Subject)
		if err != nil {
			return nil, err
		}
		stored, err1 := s.Results.Screened(u, tenant, row.Id)
		raised, err2 := s.AddRescreeningHits(tenant, row.Id, u, nil)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		for _, was := range slices.Concat(cmp.Or(stored, &Result{}).Hits, cmp.Or(raised, &Result{}).Hits) {
			if h.sameEntry(was) && was.Judged == "" && !was.Beyond && !was.MonitoredAt.After(time.Unix(0, ns)) {
				all = append(all, was.facts()...)
			}
		}
	}
	return all, nil
}

// openHit returns as much of a hit as a record has.
func (s *Service) openHit(tenant string, r *command.ScreeningRecord) (h Hit, err error) {
	if len(r.Hit) == 0 {
		return h, nil
	}
	u, err := s.subjectKey(tenant, r.Subject)
	if err != nil {
		return h, err
	}
	b, err := u.Open(recordPlace(r.Session, r), r.Hit)
	if err != nil {
		return h, err
	}
	err = json.Unmarshal(b, &h)
	return h, err
}

// keepJudgedID gives a hit the ID under which the person was judged, if the publisher has changed it since. A true match
// goes first, so that merging two entries cannot clear it.
func (h *Hit) keepJudgedID(all state.Judgements) {
	for _, former := range h.formerIDs {
		if j, own := all.On(h.List, former), all.On(h.List, h.Entry); j != nil && (own == nil || j.Same && !own.Same) {
			h.Entry = former
		}
	}
}

// findSuccessor is like findEntry, but also finds an entry by an ID that it had earlier. That reads the whole list.
func findSuccessor(entries []list.Entry, id string) *list.Entry {
	if e := findEntry(entries, id); e != nil {
		return e
	}
	for i := range entries {
		if slices.Contains(entries[i].FormerIDs, id) {
			return &entries[i]
		}
	}
	return nil
}
