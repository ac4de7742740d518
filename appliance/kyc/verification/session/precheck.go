package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// precheckTimeout limits how long an upload waits for its check. The slowest formats need most of a
// second, and the cores may be busy. After a timeout, the picture is checked on submission.
const precheckTimeout = 10 * time.Second

// precheck runs a check of pictures of some size while the customer waits. It does nothing if the workers are busy, and only logs
// a failure, because the verification checks the pictures again. It returns the code of a picture that cannot be decoded.
func (s *Service) precheck(ctx context.Context, row *command.Session, size int64, check func(context.Context, *measurement.Verifier) error) (refused string) {
	defer s.prechecks.Add(-1)
	jobs := s.jobs.Stats()
	if int(s.prechecks.Add(1))+jobs.Running+jobs.Waiting+jobs.Batch > s.engine.Workers() || !s.store.Memory.TryAcquire(size) {
		return ""
	}
	defer s.store.Memory.Release(size)
	defer func() {
		if p := recover(); p != nil {
			s.store.Log.Error("cannot precheck an uploaded picture", "session", row.Id, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, s.precheckTimeout)
	defer cancel()
	start := time.Now()
	verifier, err := s.activeVerifier(ctx, row.Tenant)
	if err == nil {
		err = check(ctx, verifier)
	}
	if test, unknown := s.store.TestKind(row.Tenant); test == "" && unknown == nil {
		s.metrics.ObserveStage("look", time.Since(start).Seconds())
	}
	if picture.IsRefusal(err) {
		return picture.Code(err)
	} else if err != nil {
		s.store.Log.Warn("cannot precheck an uploaded picture", "session", row.Id, "error", err)
	}
	return ""
}

// precheckSelfie checks a newly stored selfie, and returns the reason for a retake, or "".
func (s *Service) precheckSelfie(ctx context.Context, row *command.Session, e *command.Evidence) string {
	var why *ruleset.Reason
	refused := s.precheck(ctx, row, e.Size, func(ctx context.Context, v *measurement.Verifier) error {
		selfie, err := s.store.ReadEvidence(ctx, row, e)
		if err == nil {
			why, err = v.CheckSelfie(ctx, selfie)
		}
		return err
	})
	if why != nil {
		return why.Code
	}
	return refused
}

// precheckDocument checks a newly stored side of a document, with the other side if that is there, and records the result in e.
func (s *Service) precheckDocument(ctx context.Context, row *command.Session, e *command.Evidence) {
	side, front, back := measurement.DocumentFront, e, state.EvidenceIn(row, state.SlotBack)
	if e.Slot == state.SlotBack {
		side, front, back = measurement.DocumentBack, state.EvidenceIn(row, state.SlotFront), e
	}
	if front == nil || front.Refused != "" { // an app may send the back first
		return
	}
	if back.GetRefused() != "" {
		back = nil
	}
	var a measurement.Arrival
	refused := s.precheck(ctx, row, front.Size+back.GetSize(), func(ctx context.Context, v *measurement.Verifier) (err error) {
		in := measurement.Evidence{DocumentID: front.Id + back.GetId()}
		if in.Document, err = s.store.ReadEvidence(ctx, row, front); err == nil && back != nil {
			in.DocumentBack, err = s.store.ReadEvidence(ctx, row, back)
		}
		if err == nil {
			a, err = v.CheckDocument(ctx, in, side)
		}
		if wrong, ok := errors.AsType[*measurement.InputError](err); ok && wrong.Input != side {
			return nil
		}
		return err
	})
	e.Refused, e.OneSided = cmp.Or(refused, a.Retake), a.OneSided && e == front
}

// Preview returns the document in a picture as if it had been scanned, or nil if it has no outline or the workers are busy.
func (s *Service) Preview(ctx context.Context, row *command.Session, data []byte) (page *picture.Picture) {
	const width = 1100 // pixels; a phone's screen has about as many
	s.precheck(ctx, row, int64(len(data)), func(ctx context.Context, v *measurement.Verifier) (err error) {
		page, err = v.Rectify(ctx, data, width)
		return err
	})
	return page
}

// activeVerifier returns a verifier with the active pack and a tenant's policy for it.
func (s *Service) activeVerifier(ctx context.Context, tenant string) (*measurement.Verifier, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	p, err := s.policies.For(tenant, set.Active.Calibration())
	if err != nil {
		return nil, err
	}
	return s.verifier.WithEngine(set.Active.Engine).WithPolicy(&p.Policy).WithLayouts(p.Layouts).WithTrust(s.trust.Trust(ctx, tenant)), nil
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
	verifier, err := s.activeVerifier(ctx, row.Tenant)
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
