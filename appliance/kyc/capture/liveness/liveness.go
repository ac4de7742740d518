// Package liveness runs the challenge of a session: it reveals one random step at a time, binds the frames to the
// try's nonce, to their order and to the server's clock, and has package challenge judge them.
//
// All of its state is in the session's row, so any node can serve the next request. It must never tell a caller of a
// suspicion, or whether the last try passed. Its callers check that the session is theirs, and that consent is given.
package liveness

import (
	"context"
	"errors"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/pack"
	"gatehouse/store/state"
)

// Policies provides the thresholds of a tenant.
type Policies interface {
	For(tenant string, models *pack.Calibration) (*policy.Policy, error)
}

// Service runs challenges. It is safe for concurrent use.
type Service struct {
	store    *records.Store
	models   packs.Source
	policies Policies
	work     admission
}

// New returns a service.
func New(store *records.Store, models packs.Source, policies Policies) *Service {
	return &Service{store: store, models: models, policies: policies}
}

// repeatWindow is how long a second Start counts as a repetition of the first, as after a double click or a lost answer.
const repeatWindow = 5 * time.Second

// Status returns the status of a session's challenge, with the step that is due.
func (s *Service) Status(ctx context.Context, c access.Caller, session string) (*Status, error) {
	p, err := s.load(ctx, c, session)
	if err != nil {
		return nil, err
	}
	return p.status(), nil
}

// Start starts a try and reveals its first step. A running try ends as interrupted: going on with it would give an
// attacker time to prepare a step that is already known.
func (s *Service) Start(ctx context.Context, c access.Caller, session string, noFlash bool) (*Status, error) {
	p, err := s.load(ctx, c, session)
	if err != nil {
		return nil, err
	}
	now := s.store.Now()
	isRepeated := p.running != nil && len(p.running.Done) == 0 && p.try().NoFlash == noFlash && now.Sub(p.running.ShownAt) < repeatWindow
	if isRepeated || state.IsChallengeOver(p.row) {
		return p.status(), nil
	}
	if p.running != nil {
		p.end(measurement.TryInterrupted)
	}
	if state.ChallengeTriesLeft(p.row.Challenge) > 0 {
		if err := s.begin(p, noFlash); err != nil {
			return nil, err
		}
	}
	err = s.commit(ctx, p, nil)
	if errors.Is(err, errOvertaken) {
		return s.Status(ctx, c, session)
	}
	if err != nil {
		return nil, err
	}
	return p.status(), nil
}

// Step takes the frames of the step that is due, and reveals the next one or judges the try. The caller must have read the
// whole request, because the step's time ends now. Sending the last step again changes nothing.
func (s *Service) Step(ctx context.Context, c access.Caller, session string, manifest []byte, frames [][]byte) (*Status, error) {
	arrived := s.store.Now()
	m, err := readManifest(manifest, frames)
	if err != nil {
		return nil, err
	}
	p, err := s.load(ctx, c, session)
	if err != nil {
		return nil, err
	}
	if !p.isDue(m) {
		return p.answerRepeated(m)
	}
	kept, err := s.answer(ctx, p, m, frames, arrived)
	if err != nil {
		return nil, err
	}
	err = s.commit(ctx, p, kept)
	if errors.Is(err, errOvertaken) {
		if p, err = s.load(ctx, c, session); err == nil {
			return p.answerRepeated(m)
		}
	}
	if err != nil {
		return nil, err
	}
	return p.status(), nil
}

// answerRepeated answers a step that is not due. It is fine if it is the one that was received last.
func (p *progress) answerRepeated(m *Manifest) (*Status, error) {
	if len(p.tries) > 0 && p.try().Chain == m.hash() {
		return p.status(), nil
	}
	return nil, problem.New(problem.BadValue, "these frames do not answer the step that is due").WithField("manifest").WithCause(ErrStale).
		WithAdvice("read the challenge's status; it may have been started again in another tab")
}
