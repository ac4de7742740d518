package records

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// SetAside is what a verification has found in a document that the customer has replaced. It is stored in a Detail.
type SetAside struct {
	Front    string             `json:"front"`    // the ID of that evidence
	Document *document.Document `json:"document"` // nil if the pictures could not be read
	// Doubts tells staff what speaks against it. Suspicions has the reason codes of those that are findings.
	Doubts     []string `json:"doubts,omitempty"`
	Suspicions []string `json:"suspicions,omitempty"`
	// Unsure means that a difference from the session's own document may be a misreading.
	Unsure bool `json:"unsure,omitempty"`
	// Session is the undecided session that has the pictures, or empty if this one has.
	Session string `json:"session,omitempty"`
}

// DocumentOf returns the SetAside.Front of evidence. Only an unaccepted document's parts are known to belong together.
func DocumentOf(e *command.Evidence) string { return cmp.Or(e.Unaccepted, e.Id) }

// WithSetAside returns the queries, followed by those for the names on documents that were set aside.
func WithSetAside(queries []match.Query, documents []SetAside) []match.Query {
	queries = slices.Clone(queries)
	for _, d := range documents {
		queries = screening.AddQuery(queries, measurement.HolderQuery(d.Document))
		for _, q := range measurement.OtherHolderQueries(d.Document) {
			queries = screening.AddQuery(queries, q)
		}
	}
	return queries
}

// SetAsideEvidence returns copies of the evidence that a session has set aside, in the slots in which it was sent.
func SetAsideEvidence(row *command.Session) (all []*command.Evidence) {
	for _, e := range row.Evidence {
		if state.IsSetAside(e) {
			sent := proto.CloneOf(e)
			sent.Slot = state.SentAs(e)
			all = append(all, sent)
		}
	}
	return all
}

// MayBeOfAnother reports whether evidence that was set aside may not be the customer's: a document with another holder, or a face,
// which nothing has compared with theirs.
func (h *History) MayBeOfAnother(e *command.Evidence) bool {
	return state.ShowsFace(e) || (h != nil && slices.ContainsFunc(h.SetAside, func(d SetAside) bool {
		return d.Front == DocumentOf(e) &&
			person.Differ(measurement.IdentityOf(d.Document), measurement.IdentityOf(h.Document)) != person.SameIdentity
	}))
}
