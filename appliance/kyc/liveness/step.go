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
	"gatehouse/appliance/kyc/analysis"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/modelset"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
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
	p.running = &runningTry{Nonce: hex.EncodeToString(nonce[:]), Model: pack.Model()}
	// A try counts as interrupted until it is judged, so that nothing must be written if it is abandoned.
	p.tries = append(p.tries, measurement.ChallengeTry{StartedAt: s.store.Now().UTC().Truncate(time.Second), Result: measurement.TryInterrupted,
		NoFlash: noFlash, Chain: hex.EncodeToString(chain[:])})
	p.row.Challenge.Draws++
	p.addEvent(audit.LivenessStart)
	_, err = s.draw(p)
	return err
}

func (s *Service) randomBytes() (b [32]byte, err error) {
	if _, err := io.ReadFull(s.store.Rand, b[:]); err != nil {
		return b, fmt.Errorf("drawing a challenge: %w", err)
	}
	return b, nil
}

// draw draws the next step. It reports false if the try is complete.
func (s *Service) draw(p *progress) (more bool, err error) {
	seed, err := s.randomBytes()
	if err != nil {
		return false, err
	}
	p.running.Step, more = challenge.Next(rand.New(rand.NewChaCha8(seed)), !p.try().NoFlash, p.running.Done)
	return more, nil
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
	r.Done, p.try().Steps = append(r.Done, o), append(p.try().Steps, string(r.Step.Kind))
	r.SimulatesFailure = r.SimulatesFailure || outcome != "" && outcome != specimen.Approved
	e := p.addEvent(audit.LivenessStep)
	e.Facts["step"], e.Facts["frames"], e.Facts["chain"] = strconv.Itoa(m.Step), strconv.Itoa(len(frames)), p.try().Chain
	kept := chooseFrames(m.Step, o, frames, outcome)
	if more, err := s.draw(p); more || err != nil {
		return kept, err
	}
	return kept, s.judge(p, pack)
}

// packOf returns the pack with a template space, or nil if it is no longer in use. A try stays with its pack
// while a migration moves on, because templates of two packs cannot be compared.
func (s *Service) packOf(model string) (*modelset.Pack, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	for _, pack := range []*modelset.Pack{set.Active, set.Other} {
		if pack != nil && pack.Model() == model {
			return pack, nil
		}
	}
	return nil, nil
}

// measure measures a step. In a specimen tenant it only returns the outcome that the first frame stands for.
func (s *Service) measure(ctx context.Context, p *progress, pack *modelset.Pack, m *Manifest,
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
		return challenge.Observation{Step: p.running.Step}, found.Name, nil
	}
	timed := make([]challenge.Frame, len(frames))
	for i, data := range frames {
		timed[i] = challenge.Frame{JPEG: data, At: m.Frames[i].at()}
	}
	ctx = onnx.Claim{Owner: p.row.Tenant, Background: test == state.LoadTestTenant}.Context(ctx)
	o, err = challenge.Measure(ctx, pack.Engine, p.running.Step, timed)
	if err == nil && m.Step == 1 {
		p.running.Face, err = embedLargestFace(ctx, pack.Engine, frames[o.Frontal])
	}
	if errors.Is(err, challenge.ErrFrames) || picture.IsRefusal(err) {
		err = problem.New(problem.NotAPicture, "%v", err).WithField("frame").WithAdvice("send JPEG frames of about 640 px")
	}
	return o, "", err
}

// embedLargestFace returns the template of a frame as the verification will compute it, or nil if it has no usable face.
func embedLargestFace(ctx context.Context, e *engine.Engine, frame []byte) (*face.Template, error) {
	p, err := e.Decode(ctx, frame)
	if err != nil {
		return nil, err
	}
	found, err := e.Faces.Detect(ctx, p)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	t, err := e.Faces.Embed(ctx, p, &found[0])
	if errors.Is(err, face.ErrDegenerate) {
		return nil, nil
	}
	return &t, err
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

// judge ends a complete try. The selfie is left to the verification, because it can still be replaced.
func (s *Service) judge(p *progress, pack *modelset.Pack) error {
	v, err := s.verdict(p, pack)
	if err != nil {
		return err
	}
	result, findings := measurement.TryFailed, []string(nil)
	if v.Passed {
		result = measurement.TryPassed
	}
	for _, f := range v.Findings {
		findings = append(findings, string(f))
	}
	p.end(result, findings...)
	return nil
}

func (s *Service) verdict(p *progress, pack *modelset.Pack) (challenge.Verdict, error) {
	switch test, err := s.store.TestKind(p.row.Tenant); {
	case err != nil:
		return challenge.Verdict{}, err
	case p.running.SimulatesFailure:
		return challenge.Verdict{Findings: []challenge.Finding{challenge.WrongMovement}}, nil
	case test == state.SpecimenTenant:
		return challenge.Verdict{Passed: true}, nil
	}
	own, err := s.policies.For(p.row.Tenant, pack.Calibration())
	if err != nil {
		return challenge.Verdict{}, err
	}
	v, err := challenge.Judge(pack.Faces, p.running.Done, p.running.Face, challenge.Thresholds{Match: own.Thresholds[ruleset.Match]})
	if v.Passed && p.running.Face == nil { // another pack might find a face there, which nobody has checked
		v.Passed, v.Findings = false, []challenge.Finding{challenge.FaceLost}
	}
	return v, err
}
