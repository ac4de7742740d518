// Package analysis processes single pictures outside a session: it compares two faces, reads a document or
// computes a face template. It stores only audit events.
package analysis

import (
	"context"
	"errors"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// Service analyses single pictures with the active model pack. It is safe for concurrent use.
type Service struct {
	store    *records.Store
	models   packs.Source
	verifier *measurement.Verifier
	trust    *trust.Service
	policies *policy.Manager
}

// New returns a service that uses the given packs.
func New(store *records.Store, models packs.Source, v *measurement.Verifier, policies *policy.Manager, t *trust.Service) *Service {
	return &Service{store: store, models: models, verifier: v, policies: policies, trust: t}
}

// analyser serves one request, with the pack that was active when it began.
type analyser struct {
	engine   *engine.Engine
	verifier *measurement.Verifier
}

func (s *Service) analyserFor(p *packs.Pack) *analyser {
	return &analyser{p.Engine, s.verifier.WithEngine(p.Engine)}
}

func (s *Service) active() (*analyser, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	return s.analyserFor(set.Active), nil
}

// CompareResult is the result of a 1:1 face comparison.
type CompareResult struct {
	face.Comparison
	Threshold    float64
	ThresholdFMR float64
}

// Compare compares the largest faces of two pictures. It stores only the audit event.
func (s *Service) Compare(ctx context.Context, c access.Caller, a, b []byte, idem *proposal.Idempotency) (*CompareResult, error) {
	active, err := s.active()
	if err != nil {
		return nil, err
	}
	compare := active.compare
	if c.Test == state.SpecimenTenant {
		compare = active.simulateComparison
	}
	compared, err := compare(ctx, c, a, b)
	if err != nil {
		return nil, err
	}
	cal := &active.engine.Pack().Calibration.Match
	out := &CompareResult{compared, cal.Match, cal.FalseMatchRate(cal.Match)}
	e := proposal.Event(c, audit.FaceCompare, "request", c.Request)
	e.Facts = map[string]string{"similarity": records.FormatNumber(compared.Similarity), "fmr": records.FormatNumber(compared.FMR),
		"threshold": records.FormatNumber(cal.Match)}
	e.Models = []string{compared.Model}
	return out, s.store.RecordIdempotent(ctx, c, idem, e)
}

func (s *analyser) compare(ctx context.Context, _ access.Caller, a, b []byte) (none face.Comparison, err error) {
	var templates [2]face.Template
	for i, data := range [][]byte{a, b} {
		field := []string{"a", "b"}[i]
		p, err := s.decode(ctx, data, field)
		if err != nil {
			return none, err
		}
		found, err := s.engine.Faces.Detect(ctx, p)
		if err != nil {
			return none, err
		}
		if len(found) == 0 {
			return none, noFaceError(field)
		}
		if templates[i], err = s.engine.Faces.Embed(ctx, p, &found[0]); err != nil {
			return none, err
		}
	}
	return s.engine.Faces.Compare(templates[0], templates[1])
}

// noFaceError returns the problem for a picture that lacks a required face.
func noFaceError(field string) error {
	return problem.New(problem.NotAPicture, "the picture shows no face").WithField(field).WithAdvice("take another picture")
}

// ReadDocument reads a document. It stores only the audit event.
func (s *Service) ReadDocument(ctx context.Context, c access.Caller, data []byte, idem *proposal.Idempotency) (*document.Document, error) {
	active, err := s.active()
	if err != nil {
		return nil, err
	}
	own, err := s.policies.For(c.Tenant, &active.engine.Pack().Calibration)
	if err != nil {
		return nil, err
	}
	active.verifier = active.verifier.WithLayouts(own.Layouts).WithTrust(s.trust.Trust(ctx, c.Tenant))
	read := active.readDocument
	if c.Test == state.SpecimenTenant {
		read = active.simulateDocument
	}
	d, err := read(ctx, c, data)
	if err != nil {
		return nil, err
	}
	d.Uncertain = nil // no reviewer compares this answer with the picture
	e := proposal.Event(c, audit.DocumentRead, "request", c.Request)
	e.Facts = map[string]string{"type": d.Type, "zone": "none"}
	if d.MRZ != nil {
		e.Facts["zone"] = map[bool]string{true: "valid", false: "not valid"}[d.MRZ.Valid]
	}
	return d, s.store.RecordIdempotent(ctx, c, idem, e)
}

func (s *analyser) readDocument(ctx context.Context, _ access.Caller, data []byte) (*document.Document, error) {
	sides, err := s.engine.DecodePages(ctx, data)
	if err != nil {
		return nil, PictureProblem(err, "document_front")
	}
	read, _, err := s.verifier.Read(ctx, sides...)
	return read, err
}

func (s *analyser) decode(ctx context.Context, data []byte, field string) (*picture.Picture, error) {
	p, err := s.engine.Decode(ctx, data)
	return p, PictureProblem(err, field)
}

// PictureProblem converts a decoding error to a problem that names the request's field.
func PictureProblem(err error, field string) error {
	if errors.Is(err, picture.ErrTooLarge) {
		return problem.New(problem.TooLarge, "%v", err).WithField(field)
	}
	if picture.IsRefusal(err) {
		return problem.New(problem.NotAPicture, "%v", err).WithField(field)
	}
	return err
}

// Embed returns the template of the largest face in a picture by the active pack. During a migration it also returns
// the other pack's; if that fails, the second template is empty.
func (s *Service) Embed(ctx context.Context, c access.Caller, data []byte) (first, second face.Template, err error) {
	set, err := s.models.Current()
	if err != nil {
		return first, second, err
	}
	active, hasOther := s.analyserFor(set.Active), set.Other != nil && set.Other.Model() != set.Active.Model()
	if c.Test == state.SpecimenTenant {
		if first, err = active.simulateFace(ctx, c, data); err == nil && hasOther {
			second, err = s.analyserFor(set.Other).verifier.SimulatedFace(c.Request)
		}
		return first, second, err
	}
	p, f, err := active.findLargestFace(ctx, data)
	if err == nil {
		first, err = active.engine.Faces.Embed(ctx, p, f)
	}
	if errors.Is(err, face.ErrDegenerate) {
		err = problem.New(problem.NotAPicture, "the face is not distinctive enough to be compared").WithField(faceField)
	}
	if err != nil || !hasOther {
		return first, second, err
	}
	if second, err = measurement.EmbedSecond(ctx, set.Other.Engine, p, f); err != nil && ctx.Err() == nil {
		s.store.Log.Warn("a face's second template could not be computed", "pack", set.Other.Ref.Name, "error", err)
	}
	return first, second, ctx.Err()
}

// faceField is the request field of a picture to embed.
const faceField = "face"

func (s *analyser) findLargestFace(ctx context.Context, data []byte) (*picture.Picture, *face.Face, error) {
	p, err := s.decode(ctx, data, faceField)
	if err != nil {
		return nil, nil, err
	}
	found, err := s.engine.Faces.Detect(ctx, p)
	switch {
	case err != nil:
		return nil, nil, err
	case len(found) == 0:
		return nil, nil, noFaceError(faceField)
	case found[0].EyeDistance() < face.MinEyeDistance:
		return nil, nil, problem.New(problem.NotAPicture, "the face is too small: %.0f pixels between the eyes", found[0].EyeDistance()).
			WithField(faceField).WithLimit(strconv.Itoa(face.MinEyeDistance) + " pixels")
	}
	return p, &found[0], nil
}
