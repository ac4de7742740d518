package analysis

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// IdentifySpecimen returns the outcome that a test tenant's picture simulates. An unreadable picture has the
// same outcome as in any other tenant.
func IdentifySpecimen(ctx context.Context, e *engine.Engine, data []byte, field string) (*specimen.Outcome, error) {
	o, err := e.SpecimenOutcome(ctx, data)
	switch {
	case picture.IsRefusal(err):
		return &specimen.Outcome{Name: picture.Code(err), Shown: specimen.Any}, nil
	case err != nil:
		return nil, err
	case o == nil:
		return nil, problem.New(problem.NotASpecimen, "a test tenant accepts only specimens, and this picture is not one").WithField(field)
	}
	return o, nil
}

// sample is a picture outside a session, with its request field.
type sample struct {
	input measurement.Input
	field string
	data  []byte
}

// simulateSamples simulates the measurement of samples. It also returns the request field of the last sample
// that simulates a fault.
func (s *analyser) simulateSamples(ctx context.Context, c access.Caller, samples ...sample) (m *measurement.Measurements, fault string, err error) {
	var all []measurement.Specimen
	for _, one := range samples {
		o, err := IdentifySpecimen(ctx, s.engine, one.data, one.field)
		if err != nil {
			return nil, "", err
		}
		if o.Name != specimen.Approved {
			fault = one.field
		}
		all = append(all, measurement.Specimen{Input: one.input, Name: o.Name})
	}
	run, err := s.verifier.Simulate(c.Request, all)
	if err == nil {
		m, err = run.Wait()
	}
	var unreadable *measurement.InputError
	if errors.As(err, &unreadable) {
		err = PictureProblem(unreadable.Err, fault)
	}
	return m, fault, err
}

func (s *analyser) simulateDocument(ctx context.Context, c access.Caller, data []byte) (*document.Document, error) {
	m, _, err := s.simulateSamples(ctx, c, sample{measurement.DocumentFront, "document_front", data})
	if err != nil {
		return nil, err
	}
	return m.Document(), nil
}

func (s *analyser) simulateFace(ctx context.Context, c access.Caller, data []byte) (t face.Template, err error) {
	m, _, err := s.simulateSamples(ctx, c, sample{measurement.Selfie, "face", data})
	if err != nil {
		return t, err
	}
	if t = m.Template(); len(t.Vector) == 0 {
		err = noFaceError("face")
	}
	return t, err
}

func (s *analyser) simulateComparison(ctx context.Context, c access.Caller, a, b []byte) (none face.Comparison, err error) {
	m, fault, err := s.simulateSamples(ctx, c, sample{measurement.DocumentFront, "a", a}, sample{measurement.Selfie, "b", b})
	switch {
	case err != nil:
		return none, err
	case m.Comparison() == nil:
		return none, noFaceError(fault)
	}
	return *m.Comparison(), nil
}
