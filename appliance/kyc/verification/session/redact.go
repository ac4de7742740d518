package session

import (
	"encoding/json"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// IsStaff reports whether the caller may see why someone is suspected. A branch must not see this, because
// the applicant would learn the reason and the next applicant would come prepared.
func IsStaff(c access.Caller) bool { return c.HasRole(access.Reviewer) || c.HasRole(access.Compliance) }

// withheld replaces the ID of a rule that reveals a suspicion.
const withheld = "withheld"

// mustRedact reports whether suspicions in a session are hidden from the caller. A session
// that the rules approved, and that is still approved without a review, has none.
func mustRedact(c access.Caller, x *Session) bool {
	return !IsStaff(c) && !c.First && x.Decision != nil && !isApprovedByRules(x)
}

func isApprovedByRules(x *Session) bool {
	return x.State == state.Approved && x.Decision.Outcome == state.Approved && len(x.Votes) == 0
}

// redact removes from a session whatever would tell the caller which suspicion there is.
func redact(c access.Caller, x *Session) *Session {
	if IsStaff(c) || x.Decision == nil {
		return x
	}
	redactScreening(x)
	if c.First {
		return redactForFirstVersion(x)
	}
	d := x.Decision
	for i, s := range d.Signals {
		if ruleset.ConnectorOf(s.Name) != "" { // what the bank's services know of a customer is for staff
			d.Signals[i].Value, d.Signals[i].Note = nil, ""
		}
	}
	if !mustRedact(c, x) {
		return x
	}
	d.Score = nil // it is computed mostly from the face match and liveness
	d.Signals = slices.DeleteFunc(d.Signals, func(s engine.Signal) bool { return ruleset.RevealsSuspicion(s.Name) })
	d.Reasons, x.Reasons = redactReasons(d.Reasons, x.Reasons, d.Outcome, func(r records.Reason) bool {
		return r.Signal == "" || ruleset.RevealsSuspicion(r.Signal)
	})
	return x
}

// redactScreening makes a session look as it would without screening findings, in every API version. If they alone
// explain the outcome, one general reason takes their place.
func redactScreening(x *Session) {
	d, approved := x.Decision, isApprovedByRules(x)
	x.Session, x.Votes, d.Nearest = proto.CloneOf(x.Session), RedactVotes(x.Votes), nil
	if x.Case != "" { // only screening lets another case decide a session
		x.Case = state.CaseID(x.Id)
	}
	// An accepted true match fails the signal of its category although the session is approved.
	d.Signals = slices.DeleteFunc(d.Signals, func(s engine.Signal) bool {
		return ruleset.IsCategorySignal(s.Name) || s.Name == ruleset.NoHit && !approved
	})
	codes := append(x.Reasons, make([]string, len(d.Reasons))...) // sessions of 0.2.0 may have none
	reasons := []records.Reason{}
	x.Reasons = nil
	for i, r := range d.Reasons {
		if !r.IsScreeningFinding() {
			reasons, x.Reasons = append(reasons, r), append(x.Reasons, codes[i])
		}
	}
	if d.Reasons = reasons; approved {
		return
	}
	if d.Outcome == state.Approved { // only screening revokes an approval, so it must look like any other review
		d.Outcome = state.InReview
	}
	if len(reasons) == 0 {
		d.Reasons, x.Reasons = []records.Reason{withheldReason(d.Outcome)}, []string{withheld}
	}
}

func withheldReason(outcome string) records.Reason {
	r := records.Reason{Rule: withheld, Outcome: state.InReview, Class: ruleset.NeedsReview, Text: "reviewers can see why"}
	if outcome == state.Rejected {
		r.Outcome, r.Class = state.Rejected, ruleset.Reject
	}
	return r
}

// redactForFirstVersion leaves a client of the first API version the suspicions that it has always seen, but hides
// what connectors say, and what is wrong with a chip, a challenge or a returning customer's face.
func redactForFirstVersion(x *Session) *Session {
	d := x.Decision
	isHidden := func(signal string) bool {
		isNew := strings.HasPrefix(signal, ruleset.Chip) || ruleset.IsPresenceSignal(signal) || signal == ruleset.SameFace
		return ruleset.ConnectorOf(signal) != "" || isNew && ruleset.RevealsSuspicion(signal) && d.Outcome != state.Approved
	}
	d.Signals = slices.DeleteFunc(d.Signals, func(s engine.Signal) bool { return isHidden(s.Name) })
	d.Reasons, x.Reasons = redactReasons(d.Reasons, x.Reasons, d.Outcome, func(r records.Reason) bool { return isHidden(r.Signal) })
	return x
}

// redactReasons replaces all hidden reasons by a single
// one, because their number, class and position would each identify the suspicion. It
// returns the reasons with their codes, which select the texts for the customer.
func redactReasons(all []records.Reason, codes []string, outcome string, isHidden func(records.Reason) bool) ([]records.Reason, []string) {
	shown, shownCodes, worst := []records.Reason{}, []string{}, -1
	for i, r := range all {
		if !isHidden(r) {
			shown, shownCodes = append(shown, r), append(shownCodes, codes[i])
		} else if worst < 0 { // reasons are sorted, the worst first
			worst = i
		}
	}
	if worst < 0 {
		return shown, shownCodes
	}
	r, code, at := withheldReason(state.InReview), withheld, len(shown)
	// Only a screening hit turns a rejection into a review, so that must not show.
	if all[worst].Outcome == state.Rejected && outcome == state.Rejected {
		r, at = withheldReason(state.Rejected), 0
	}
	if all[worst].Class == r.Class { // the tenant may have written its own text for the customer
		r.Customer, code = all[worst].Customer, codes[worst]
	}
	return slices.Insert(shown, at, r), slices.Insert(shownCodes, at, code)
}

// RedactVotes returns the deciding vote alone, with a general reason in place of one that
// shows a suspicion. The number of votes would reveal a case that needed four-eyes approval,
// such as a blocklist hit.
func RedactVotes(votes []*command.Step) []*command.Step {
	if len(votes) == 0 {
		return nil
	}
	v := proto.CloneOf(votes[len(votes)-1])
	switch v.Reason { // review.Reasons
	case "document_forged", "not_live", "blocklisted", "listed", "several_identities":
		v.Reason = "not_established"
	case "not_listed", state.ReasonMatchAccepted:
		v.Reason = "same_person"
	}
	return []*command.Step{v}
}

// redactFace removes the face measurements that could reveal why someone was not approved.
func redactFace(face json.RawMessage) (json.RawMessage, error) {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(face, &all); err != nil {
		return nil, problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
	}
	for _, suspicion := range []string{"comparison", "liveness"} {
		delete(all, suspicion)
	}
	return json.Marshal(all)
}

// redactChip removes the chip from a document's sources, which would tell which of its checks it has passed.
func redactChip(read json.RawMessage) (json.RawMessage, error) {
	var d document.Document
	if err := json.Unmarshal(read, &d); err != nil {
		return nil, problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
	}
	d.RemoveChip()
	return json.Marshal(d)
}
