package liveness

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/engine/challenge"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// begin adds a try, and draws its first step.
func (s *Service) begin(p *progress, noFlash bool) error {
	set, err := s.models.Current()
	if err != nil {
		return err
	}
	pack, _ := set.ForSession(p.row.Id)
	nonce, err := s.randomBytes()
	if err != nil {
		return err
	}
	chain := sha256.Sum256(append([]byte(p.row.Id), nonce[:]...))
	p.running = &runningTry{Nonce: hex.EncodeToString(nonce[:]), Model: pack.Model() + method}
	// A try counts as interrupted until it is judged, so that nothing must be written if it is abandoned.
	p.tries = append(p.tries, measurement.ChallengeTry{StartedAt: s.store.Now().UTC().Truncate(time.Second), Result: measurement.TryInterrupted,
		NoFlash: noFlash, Chain: hex.EncodeToString(chain[:])})
	p.row.Challenge.Draws++
	p.addEvent(audit.LivenessStart)
	return s.advance(p, pack)
}

// method marks the tries of this way of judging. A node of a release with another way then ends them as interrupted, and the reverse.
const method = " by mesh"

func (s *Service) randomBytes() (b [32]byte, err error) {
	if _, err := io.ReadFull(s.store.Rand, b[:]); err != nil {
		return b, fmt.Errorf("drawing a challenge: %w", err)
	}
	return b, nil
}

// advance judges the try so far, and ends it or draws its next step. The selfie is left to the verification, because it can
// still be replaced.
func (s *Service) advance(p *progress, pack *packs.Pack) error {
	v, err := s.judge(p, pack)
	if err != nil {
		return err
	}
	if v.Over {
		p.conclude(v)
		return nil
	}
	seed, err := s.randomBytes()
	r := p.running
	r.Step, r.Counted, r.Needed, r.Last = challenge.Next(rand.New(rand.NewChaCha8(seed)), v), v.Counted, v.Needed, v.Last
	return err
}

// answer applies the frames of the step that is due, and returns those to keep.
func (s *Service) answer(ctx context.Context, p *progress, m *Manifest, frames [][]byte, arrived time.Time) ([]keptFrame, error) {
	r := p.running
	p.try().Chain = m.hash()
	pack, err := s.packOf(r.Model)
	if err != nil {
		return nil, err
	}
	switch missed := CheckTiming(m.span(), arrived.Sub(r.ShownAt), r.ShownBy == s.store.Node); {
	case errors.Is(missed, ErrEarly):
		p.end(measurement.TryFailed, measurement.FindingEarly)
		return nil, nil
	case missed != nil: // a slow network or a lost node is more likely than an attack
		p.end(measurement.TryInterrupted, measurement.FindingLate)
		return nil, nil
	case pack == nil:
		p.end(measurement.TryInterrupted, measurement.FindingModelsChanged)
		return nil, nil
	}
	o, outcome, err := s.measure(ctx, p, pack, m, frames)
	if err != nil {
		return nil, err
	}
	r.Done = append(r.Done, o)
	r.SimulatesFailure = r.SimulatesFailure || outcome != "" && outcome != specimen.Approved
	e := p.addEvent(audit.LivenessStep)
	e.Facts["step"], e.Facts["frames"], e.Facts["chain"] = strconv.Itoa(m.Step), strconv.Itoa(len(frames)), p.try().Chain
	var kept []keptFrame
	if r.Face != nil || outcome != "" {
		p.try().Steps = append(p.try().Steps, string(r.Step.Kind))
		kept = chooseFrames(len(p.try().Steps), o, frames, outcome)
	}
	return kept, s.advance(p, pack)
}

// packOf returns the pack with a template space, or nil if it is no longer in use. A try stays with its pack
// while a migration moves on, because templates of two packs cannot be compared.
func (s *Service) packOf(model string) (*packs.Pack, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	for _, pack := range []*packs.Pack{set.Active, set.Other} {
		if pack != nil && pack.Model()+method == model {
			return pack, nil
		}
	}
	return nil, nil
}

// measure measures a step. In a specimen tenant it only returns the outcome that the first frame stands for.
func (s *Service) measure(ctx context.Context, p *progress, pack *packs.Pack, m *Manifest,
	frames [][]byte) (o challenge.Observation, outcome string, err error) {
	release, err := s.work.acquire(ctx, p.row.Tenant, p.row.Id, pack.Workers())
	if err != nil {
		return o, "", err
	}
	defer release()
	test, err := s.store.TestKind(p.row.Tenant)
	if err != nil {
		return o, "", err
	}
	if test == state.SpecimenTenant {
		found, err := analysis.IdentifySpecimen(ctx, pack.Engine, frames[0], "frame")
		if err != nil {
			return o, "", err
		}
		if o.Step = p.running.Step; o.Step.Kind == challenge.Colours {
			o.Finding = challenge.Unclear // so that an app meets the long path
		}
		return o, found.Name, nil
	}
	timed := make([]challenge.Frame, len(frames))
	for i, data := range frames {
		timed[i] = challenge.Frame{JPEG: data, At: m.Frames[i].at()}
	}
	ctx = onnx.Claim{Owner: p.row.Tenant, Background: test == state.LoadTestTenant}.Context(ctx)
	o, err = challenge.Measure(ctx, pack.Engine, p.running.Step, timed)
	if err == nil && o.HasFrontal && p.running.Face == nil {
		p.running.Face, err = challenge.EmbedFrame(ctx, pack.Engine, frames[o.Frontal])
	}
	if errors.Is(err, challenge.ErrFrames) || picture.IsRefusal(err) {
		err = problem.New(problem.NotAPicture, "%v", err).WithField("frame").WithAdvice("send JPEG frames of about 640 px")
	}
	return o, "", err
}

// chooseFrames picks a step's evidence. The first slot shows the customer facing the camera, and each further one a
// step at its peak.
func chooseFrames(step int, o challenge.Observation, frames [][]byte, outcome string) (kept []keptFrame) {
	slots := state.SlotsOfKind(state.FrameSlot)
	if step == 1 {
		kept = append(kept, keptFrame{state.SlotChallengeFace, frames[o.Frontal], outcome})
	}
	if step < len(slots) {
		kept = append(kept, keptFrame{slots[step], frames[o.Peak], outcome})
	}
	return kept
}

func (s *Service) judge(p *progress, pack *packs.Pack) (challenge.Verdict, error) {
	r := p.running
	t := challenge.Try{Flash: !p.try().NoFlash, Done: r.Done, Person: r.Face}
	if r.Face != nil {
		own, err := s.policies.For(p.row.Tenant, pack.Calibration())
		if err != nil {
			return challenge.Verdict{}, err
		}
		t.Match = own.Thresholds[ruleset.Match]
	}
	v, err := challenge.Judge(pack.Faces, t)
	if v.Over && r.SimulatesFailure {
		v.Passed, v.Findings = false, []challenge.Finding{challenge.WrongMovement}
	}
	return v, err
}

// These errors say how a step missed its time by the server's clock.
var (
	ErrEarly = errors.New("the frames arrived before they can have been recorded")
	ErrLate  = errors.New("the frames arrived too late")
)

const (
	// MaxDelay is the time that a step may take beyond its recording. It lets the customer face the camera again, and
	// sends 600 KB at 256 kbit/s.
	MaxDelay = 30 * time.Second
	// maxSpan is the longest recording that is credited, so that a client cannot buy time by claiming late frames.
	maxSpan = 10 * time.Second
	// timerSlack covers browsers that coarsen their timers to 100 ms.
	timerSlack = 100 * time.Millisecond
	// maxSkew is the difference between two nodes' clocks from which the cluster raises an alarm.
	maxSkew = 2 * time.Second
)

// CheckTiming checks a step by the server's clock. span is the time of its last frame as the client states it, and
// sinceShown the time from revealing the step to receiving the frames. sameClock is false if these happened on two nodes.
func CheckTiming(span, sinceShown time.Duration, sameClock bool) error {
	slack := timerSlack
	if !sameClock {
		slack += maxSkew
	}
	switch {
	case sinceShown < span-slack:
		return ErrEarly
	case sinceShown > min(span, maxSpan)+MaxDelay+slack:
		return ErrLate
	}
	return nil
}
