package bundle

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/trust"
)

// Verdict codes. They are also the exit codes of the command.
const (
	CodeGood       = 0
	CodeManifest   = 10 // not a bundle, or its contents differ from the manifest
	CodeSignature  = 20
	CodeUnknownKey = 21
	CodeQuorum     = 22 // too few witnesses
	CodeStart      = 30 // the bundle does not begin where the auditor's state ends
	CodeFork       = 31 // the log has two histories
	CodeLoss       = 32 // the log ended with fewer leaves than the auditor has seen
	CodeOrder      = 40 // leaves or anchors are missing, out of order or surplus
	CodeAltered    = 41
	CodeTime       = 50
	CodeDisclosure = 60
	CodeDraw       = 61 // the sample is not the one that follows from the request
	CodeFile       = 62 // the log and the draw are good, but a file of the sample differs from the log
	CodeStale      = 70 // the bundle does not contain the auditor's nonce
)

// Verdict is the result of verifying a bundle. Unless Good is set, nothing from the bundle may be trusted.
type Verdict struct {
	Good    bool     `json:"good"`
	Code    int      `json:"code"`
	Finding *Finding `json:"finding,omitempty"`
	Notes   []string `json:"notes,omitempty"` // remarks for the auditor about a good bundle

	Origin string `json:"origin,omitempty"`
	Tenant string `json:"tenant,omitempty"`
	From   int64  `json:"from"`
	To     int64  `json:"to"`
	Closed bool   `json:"closed,omitempty"` // the log is known to continue in a later epoch
	Trial  bool   `json:"trial,omitempty"`  // its events come from a trial
	// Root is computed from the leaves and the compact range before them.
	Root      tlog.Hash                 `json:"root,omitzero"`
	End       *trust.VerifiedCheckpoint `json:"end,omitempty"`
	SystemEnd *trust.VerifiedCheckpoint `json:"system_end,omitempty"`
	// Start is set in a good verdict, unless the range begins at 0.
	Start   *trust.VerifiedCheckpoint `json:"-"`
	Anchors int                       `json:"-"` // number of anchors read

	Leaves    int64      `json:"leaves"` // number of leaves read
	FirstTime audit.Time `json:"first_time,omitzero"`
	LastTime  audit.Time `json:"last_time,omitzero"`
	Unknown   int64      `json:"unknown_actions,omitempty"` // events with an action from a later release
	Erasures  int64      `json:"erasures"`
	Disclosed int        `json:"disclosed"` // number of values decrypted
	Exported  time.Time  `json:"exported,omitzero"`
	Nonce     string     `json:"nonce,omitempty"` // the auditor's nonce in the bundle

	// Locations counts the decisions by where they were made; an empty location stands for those that record none.
	// Elsewhere counts the decisions beyond the first maxLocations locations.
	Locations []DecisionCount `json:"locations,omitempty"`
	Elsewhere int64           `json:"decisions_elsewhere,omitempty"`

	// LinkedSubjects counts the subjects that were erased together with the subject of an erasure. LinkedErasures names
	// them, for the first maxLinkedErasures erasures that have any.
	LinkedSubjects int64           `json:"linked_subjects,omitempty"`
	LinkedErasures []LinkedErasure `json:"linked_erasures,omitempty"`

	// HasSample means that the bundle has a sample, and so does not continue the auditor's state. Sample is set if its draw is good,
	// and so only with the codes CodeGood and CodeFile.
	HasSample bool           `json:"-"`
	Sample    *sample.Sample `json:"-"`

	// Names holds the actors' names by id, if the bundle is good and has them.
	Names map[string]string `json:"names,omitempty"`
	// Unverified counts the events before the range that the auditor is known to have skipped.
	Unverified int64 `json:"-"`
	// Packed names the archive format of a file that must be unpacked first.
	Packed string `json:"-"`

	// Evidence is set if a fork can be proved to a third party.
	Evidence *trust.Evidence `json:"evidence,omitempty"`

	// Loss describes previously verified leaves that are gone. It is either the finding or was accepted.
	Loss *trust.Loss `json:"loss,omitempty"`

	endNote, systemNote []byte
	start               *epochStart // set if the first leaf starts an epoch
}

// Finding describes why a bundle failed verification: the first step that failed.
type Finding struct {
	Code    int    `json:"code"`
	Step    string `json:"step"`
	Leaf    *int64 `json:"leaf,omitempty"` // seq of the leaf concerned, if any
	Detail  string `json:"detail"`
	Meaning string `json:"meaning"` // one-sentence explanation
}

// UpdateState stores the end checkpoints of a good bundle in m. The next bundle must begin there.
func (v *Verdict) UpdateState(m *trust.AuditorState, at time.Time) error {
	if !v.Good {
		return fmt.Errorf("%w: code %d", ErrNotVerified, v.Code)
	}
	if v.HasSample {
		return nil
	}
	if v.To == 0 { // the next bundle also begins at 0
		return nil
	}
	if err := m.SetHead(&v.End.Checkpoint, v.endNote, v.LastTime, at); err != nil {
		return err
	}
	if v.start != nil {
		m.SetPreviousEnd(v.Origin, v.start.before)
	}
	if v.Loss != nil {
		accepted := *v.Loss
		accepted.Accepted = at
		m.AcceptLoss(accepted)
	}
	if v.SystemEnd == nil || v.Closed {
		return nil
	}
	return m.SetHead(&v.SystemEnd.Checkpoint, v.systemNote, 0, at)
}

// step is a step of verification. Findings of earlier steps take precedence.
type step int

const (
	stepManifest step = iota
	stepSignature
	stepQuorum
	stepStart
	stepConsistency
	stepOrder
	stepRoot
	stepForm
	stepTime
	stepSystem
	stepErasures
	stepDisclosures
	stepFreshness
	stepEpochs
	stepDraw
	stepFiles
)

var stepNames = [...]string{"manifest", "signature", "quorum", "start", "consistency", "order", "root", "form", "time",
	"system", "erasures", "disclosures", "freshness", "epochs", "draw", "files"}

func (s step) String() string { return stepNames[s] }

// explainCode returns a human-readable explanation of a verdict code.
func explainCode(code int) string {
	switch code {
	case CodeManifest:
		return "The file is damaged, incomplete, or was changed after the export: ask for it again, and compare it with the bank's copy."
	case CodeSignature:
		return "A signature is invalid: the signed data was changed, or the signature was forged."
	case CodeUnknownKey:
		return "The bundle is not signed by a key in your policy. Either the log's key was replaced, and you must confirm the new one over another " +
			"channel, or the bundle is not from this log."
	case CodeQuorum:
		return "Fewer witnesses have cosigned the checkpoint than your policy requires: the log may have shown them a different history."
	case CodeStart:
		return "The bundle does not begin where your last verified one ended: it is an older bundle, records in between are missing, or your " +
			"state file belongs to another log."
	case CodeFork:
		return "The log contradicts itself: it has signed or anchored two different histories, so one of them was rewritten."
	case CodeLoss:
		return "Events that you verified earlier are no longer in the log. Either it was truncated, or it was recovered after a disaster with the " +
			"events that remained; the two look the same."
	case CodeOrder:
		return "Records that the log has signed are missing, repeated or out of order."
	case CodeAltered:
		return "At least one record differs from the one that was logged."
	case CodeTime:
		return "The records' times contradict each other or the clock: a clock was wrong or was set back."
	case CodeDisclosure:
		return "The disclosed data differs from what was logged, or was encrypted for another key."
	case CodeDraw:
		return "The sample is not the one that follows from your request and the log, so the bank may have chosen it."
	case CodeFile:
		return "The log and the draw are good, but a customer's file is not what the log has recorded."
	case CodeStale:
		return "The bundle was not created in answer to your nonce: it may be an old one that lacks recent events."
	}
	return ""
}

// Errors returned by this package. They are wrapped with details.
var (
	ErrExport      = errors.New("cannot create a bundle from this input")
	ErrLogChanged  = errors.New("audit log does not match its checkpoint")
	ErrTooLarge    = errors.New("range too large for one bundle: export a shorter one")
	ErrKey         = errors.New("invalid disclosure key")
	ErrOptions     = errors.New("bundle cannot be verified with these options")
	ErrNotVerified = errors.New("bundle failed verification: the state must not be updated from it")

	// errFormat means that a member violates the bundle format.
	errFormat = errors.New("invalid bundle format")
)
