// Package ruleset turns signals into a decision with reasons. A rule set consists of ordered CEL conditions,
// and score bands that apply if no condition matches.
//
// A rule can only make a decision worse, and a missing signal must never pass. The rules define what a
// missing signal means. The default set accepts nobody if a signal that it uses is missing, except for the
// optional frames.
package ruleset

// Outcome is the outcome of a verification.
type Outcome string

// These are the outcomes, from best to worst.
const (
	Accepted Outcome = "accepted"
	Review   Outcome = "review" // manual review, or a retake
	Rejected Outcome = "rejected"
)

// Class is the action that a reason calls for.
type Class string

// These are the reason classes.
const (
	Retake      Class = "retake" // take the picture again
	NeedsReview Class = "review" // a reviewer must check
	Reject      Class = "no"
)

// Reason explains why a verification was not accepted.
type Reason struct {
	Rule    string  `json:"rule"`   // the rule's ID; "otherwise" for the score bands
	Code    string  `json:"code"`   // stable; several rules may share it
	Signal  string  `json:"signal"` // the rule's first signal, or ""
	Outcome Outcome `json:"outcome"`
	Class   Class   `json:"class"`
	Text    string  `json:"text"` // explanation for staff
	// Customer is the text for the customer. It gives an instruction and never reveals a suspicion.
	Customer string `json:"customer"`
	Escalate bool   `json:"escalate,omitempty"` // send the case to compliance
}

// RuleSet identifies the rules of a decision.
type RuleSet struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	SHA256  string `json:"sha256"` // hash of the canonical JSON document (RFC 8785)
}

func (r RuleSet) String() string { return r.Name + "/" + r.Version + " sha256:" + r.SHA256 }

// Decision is an outcome with its reasons, worst first. An acceptance has none.
type Decision struct {
	Outcome Outcome
	Reasons []Reason
	Score   *float64 // 0..100; nil if no component was measured
	Weights []Weight // components of Score
	RuleSet RuleSet
	Proof   string // what proves the holder's data and face, or ""
	// Statement is what that proof says, or nil.
	Statement *Statement
	Triage    Triage // set for a review
}
