package liveness

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// runningTry is what a try needs between two requests. It holds face templates, so it is deleted when the try ends.
type runningTry struct {
	Nonce string `json:"nonce"`
	// Model is the template space of the observations.
	Model string                  `json:"model"`
	Done  []challenge.Observation `json:"done"`
	// Face is that of the frame which the verification compares with the selfie. It must be the challenge's person, or one
	// frame of the victim would be enough.
	Face *face.Template `json:"face,omitempty"`
	// Step is the one that is due. Later ones are not drawn yet, so nobody can read them.
	Step    challenge.Step `json:"step"`
	ShownAt time.Time      `json:"shown_at"`
	ShownBy string         `json:"shown_by"` // the node whose clock gave ShownAt
	// Counted, Needed and Last are those of the verdict so far.
	Counted int               `json:"counted"`
	Needed  int               `json:"needed"`
	Last    challenge.Finding `json:"last,omitempty"`
	// SimulatesFailure is set once a test tenant has sent a specimen other than the approved one.
	SimulatesFailure bool `json:"simulates_failure,omitempty"`
}

// progress is one request's decrypted copy of a challenge. Its changes count once they are committed.
type progress struct {
	caller  access.Caller
	row     *command.Session
	key     *keys.Subject
	tries   []measurement.ChallengeTry
	running *runningTry // nil between tries
	events  []*command.Event
}

func runningPlace(session string) keys.FieldLocation {
	return records.Place("sessions", "challenge_running", session)
}

// load reads the challenge of a session that can still take one.
func (s *Service) load(ctx context.Context, c access.Caller, session string) (*progress, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return nil, err
	}
	p := &progress{caller: c, row: row}
	if p.key, err = s.store.SubjectKey(c.Tenant, row.Subject); err != nil {
		return nil, err
	}
	isOpen := row.State == state.Created || row.State == state.Collecting
	switch {
	case !state.TakesSelfie(row):
		return nil, problem.New(problem.BadValue, "a session of the kind %s has no challenge", row.Kind)
	case row.State == state.Expired, isOpen && s.store.Now().UnixNano() >= row.ExpiresNs:
		return nil, proposal.Refusal(state.SessionExpired)
	case !isOpen && !state.IsChallengeOver(row):
		return nil, proposal.Refusal(state.SessionClosed)
	}
	if p.tries, err = s.store.ChallengeTries(row); err != nil {
		return nil, err
	}
	if row.Challenge == nil {
		row.Challenge = &command.Challenge{}
	}
	if sealed := row.Challenge.Running; len(sealed) > 0 {
		if err := records.OpenJSON(p.key, runningPlace(row.Id), sealed, &p.running); err != nil {
			return nil, records.DamagedError(err, "the challenge of session "+row.Id)
		}
	}
	return p, nil
}

// try returns the latest try.
func (p *progress) try() *measurement.ChallengeTry { return &p.tries[len(p.tries)-1] }

func (p *progress) status() *Status {
	s := StatusOf(p.row)
	if r := p.running; r != nil {
		s.Nonce, s.Previous, s.Step = r.Nonce, p.try().Chain, newPrompt(r)
	}
	return s
}

// isDue reports whether a manifest answers the step that was revealed last.
func (p *progress) isDue(m *Manifest) bool {
	r := p.running
	return r != nil && m.Nonce == r.Nonce && m.Step == len(r.Done)+1 && m.Previous == p.try().Chain
}

// addEvent adds an audit event about the latest try.
func (p *progress) addEvent(action audit.Action) *command.Event {
	e := proposal.Event(p.caller, action, "session", p.row.Id)
	e.Subject, e.Facts = p.row.Subject, map[string]string{"try": strconv.Itoa(len(p.tries))}
	p.events = append(p.events, e)
	return e
}

// conclude ends the running try with its verdict. One that could not be measured uses up a try, but does not count as failed.
func (p *progress) conclude(v challenge.Verdict) {
	var findings []string
	for _, f := range v.Findings {
		findings = append(findings, string(f))
	}
	p.try().HasColours = v.HasColours
	switch {
	case v.Passed:
		p.end(measurement.TryPassed)
	case slices.ContainsFunc(v.Findings, challenge.Finding.IsEvidence),
		slices.Contains(v.Findings, challenge.LivenessDoubtful),
		slices.Equal(v.Findings, []challenge.Finding{challenge.NoMovement}): // the face was seen well each time, and stayed still
		p.end(measurement.TryFailed, findings...)
	default:
		p.row.Challenge.Failures++
		p.end(measurement.TryInterrupted, findings...)
	}
}

// end ends the running try.
func (p *progress) end(result string, findings ...string) {
	c := p.row.Challenge
	p.running, c.Running, c.Passed = nil, nil, result == measurement.TryPassed
	if result == measurement.TryFailed {
		c.Failures++
	}
	p.try().Result, p.try().Findings = result, findings
	e := p.addEvent(audit.LivenessEnd)
	e.Facts["outcome"] = result
	if len(findings) > 0 {
		e.Facts["findings"] = strings.Join(findings, " ")
	}
}

// keptFrame is a frame that becomes evidence.
type keptFrame struct {
	slot     string
	data     []byte
	specimen string
}

// errOvertaken means that another request changed the challenge first.
var errOvertaken = errors.New("the challenge was changed meanwhile")

// commit stores the frames and proposes the changed challenge. The clock of a new step starts here, after the models have run.
func (s *Service) commit(ctx context.Context, p *progress, frames []keptFrame) (err error) {
	cmd := &command.AdvanceChallenge{Session: p.row.Id, Challenge: p.row.Challenge}
	cmd.IsAttack = len(p.tries) > 0 && p.try().IsAttack()
	mayBeStored := false
	defer func() {
		if !mayBeStored {
			err = s.store.Discard(err, records.BlobsOf(cmd.Frames...)...)
		}
	}()
	for _, f := range frames {
		e, err := s.storeFrame(ctx, p, f)
		if err != nil {
			return err
		}
		cmd.Frames = append(cmd.Frames, e)
	}
	cmd.Challenge.Revision++
	if cmd.Challenge.Tries, err = records.SealChallengeTries(p.key, p.row.Id, p.tries); err != nil {
		return err
	}
	if r := p.running; r != nil {
		r.ShownAt, r.ShownBy = s.store.Now(), s.store.Node
		if cmd.Challenge.Running, err = records.SealJSON(p.key, runningPlace(p.row.Id), r); err != nil {
			return err
		}
	}
	a, err := s.store.Propose(ctx, p.caller, command.Type_ADVANCE_CHALLENGE, cmd, nil, p.events...)
	var refused proposal.RefusalError
	mayBeStored = records.IsUndecided(a, err)
	if errors.As(err, &refused) && refused.Refusal == state.StaleAttempt {
		return errOvertaken
	}
	if err != nil {
		return err
	}
	_, err = s.store.RemoveBlobs(a.Blobs)
	return err
}

func (s *Service) storeFrame(ctx context.Context, p *progress, f keptFrame) (*command.Evidence, error) {
	e := &command.Evidence{Id: s.store.NewID(id.Evidence), Slot: f.slot, Class: frameType, AddedNs: s.store.Now().UnixNano(), Specimen: f.specimen}
	ref, err := s.store.Copies.Put(ctx, p.key, records.BlobHeader(p.row, e), bytes.NewReader(f.data), MaxFrameBytes)
	if err != nil {
		return nil, records.BlobProblem(err, f.slot)
	}
	e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
	added, err := records.EvidenceEvent(p.caller, p.key, p.row, e, new(sha256.Sum256(f.data))[:])
	p.events = append(p.events, added)
	return e, err
}
