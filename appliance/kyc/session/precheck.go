package session

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/analysis"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// precheckTimeout limits how long an upload waits for the selfie check. The slowest formats need most of a
// second, and the cores may be busy. After a timeout, the selfie is checked on submission.
const precheckTimeout = 10 * time.Second

// precheckSelfie checks a newly stored selfie and returns the reason for a retake. It returns "" if the
// workers are busy or anything fails, because the verification checks the selfie again.
func (s *Service) precheckSelfie(ctx context.Context, row *command.Session, e *command.Evidence) (refused string) {
	defer s.prechecks.Add(-1)
	jobs := s.jobs.Stats()
	if int(s.prechecks.Add(1))+jobs.Running+jobs.Waiting+jobs.Batch > s.engine.Workers() || !s.store.Memory.TryAcquire(e.Size) {
		return ""
	}
	defer s.store.Memory.Release(e.Size)
	defer func() {
		if p := recover(); p != nil {
			s.store.Log.Error("cannot precheck an uploaded selfie", "session", row.Id, "panic", fmt.Sprintf("%T", p),
				"stack", string(debug.Stack()))
			refused = ""
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, precheckTimeout)
	defer cancel()
	start := time.Now()
	selfie, err := s.store.ReadEvidence(ctx, row, e)
	if err != nil {
		s.store.Log.Warn("cannot precheck an uploaded selfie", "session", row.Id, "error", err)
		return ""
	}
	verifier, err := s.activeVerifier(row.Tenant)
	var why *ruleset.Reason
	if err == nil {
		why, err = verifier.CheckSelfie(ctx, selfie)
	}
	if test, unknown := s.store.TestKind(row.Tenant); test == "" && unknown == nil {
		s.metrics.ObserveStage("look", time.Since(start).Seconds())
	}
	switch {
	case picture.IsRefusal(err):
		return picture.Code(err)
	case err != nil:
		s.store.Log.Warn("cannot precheck an uploaded selfie", "session", row.Id, "error", err)
	case why != nil:
		return why.Code
	}
	return ""
}

// activeVerifier returns a verifier with the active pack and a tenant's policy for it.
func (s *Service) activeVerifier(tenant string) (*measurement.Verifier, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	p, err := s.policies.For(tenant, set.Active.Calibration())
	if err != nil {
		return nil, err
	}
	return s.verifier.WithEngine(set.Active.Engine).WithPolicy(&p.Policy), nil
}

// recordSpecimen records the outcome that a newly stored specimen encodes. If glance is set, it refuses a
// selfie at once where a real tenant would.
func (s *Service) recordSpecimen(ctx context.Context, row *command.Session, e *command.Evidence, glance bool) error {
	size := min(e.Size, records.MaxEvidence())
	if err := s.store.Memory.Acquire(ctx, size); err != nil {
		return err
	}
	defer s.store.Memory.Release(size)
	b, err := s.store.ReadEvidence(ctx, row, e)
	if err != nil {
		return err
	}
	o, err := s.identifySpecimen(ctx, e.Slot, b)
	if err != nil {
		return err
	}
	e.Specimen = o.Name
	if !glance {
		return nil
	}
	verifier, err := s.activeVerifier(row.Tenant)
	if err != nil {
		return err
	}
	why, err := verifier.SimulateSelfieCheck(ctx, o.Name)
	var refused *measurement.InputError
	switch {
	case errors.As(err, &refused):
		e.Refused = o.Name
	case err != nil:
		return err
	case why != nil:
		e.Refused = why.Code
	}
	return nil
}

// identifySpecimen returns the outcome that a specimen encodes, if it is one for the slot.
func (s *Service) identifySpecimen(ctx context.Context, slot string, data []byte) (*specimen.Outcome, error) {
	o, err := analysis.IdentifySpecimen(ctx, s.engine, data, slot)
	if err != nil {
		return nil, err
	}
	if o.Shown == specimen.Selfie && slot != state.SlotSelfie || o.Shown == specimen.Document && !strings.HasPrefix(slot, "document_") {
		return nil, problem.New(problem.NotASpecimen, "the specimen %s represents %s, but was sent as %s", o.Name, o.Shown, slot).WithField(slot).
			WithAdvice("send it in the slot that it is for, and 'approved' in this one")
	}
	return o, nil
}
