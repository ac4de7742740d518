package measurement

import (
	"context"
	"fmt"
	"sync"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// secondTimeout keeps a pack that hangs from holding up a verification that it does not decide. A large recogniser
// needs less than a second on one core.
const secondTimeout = 10 * time.Second

// WithSecond returns a copy of v that also computes the selfie's template with the remaining pack of a migration.
func (v *Verifier) WithSecond(e *engine.Engine) *Verifier {
	own := *v
	own.second = e
	return &own
}

// secondTemplate is the selfie's template by the remaining pack, which is computed beside the other measurements.
type secondTemplate struct {
	start    func(*picture.Picture, face.Face) // nil without a remaining pack
	running  sync.WaitGroup
	template face.Template
	err      error
}

// prepareSecond lets measureSelfie start the second template as soon as it has found the face.
func (v *verification) prepareSecond(ctx context.Context) {
	if s := &v.second; v.v.second != nil {
		s.start = func(p *picture.Picture, f face.Face) {
			s.running.Go(func() { s.template, s.err = EmbedSecond(ctx, v.v.second, p, &f) })
		}
	}
}

// EmbedSecond computes the template of a face with a pack that does not decide. That pack is on trial, so a
// panic and a stall become errors.
func EmbedSecond(ctx context.Context, e *engine.Engine, in *picture.Picture, f *face.Face) (t face.Template, err error) {
	defer func() {
		if p := recover(); p != nil {
			t, err = face.Template{}, fmt.Errorf("the recogniser panicked: %T", p)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, secondTimeout)
	defer cancel()
	return e.Faces.Embed(ctx, in, f)
}

// Second waits for the selfie's template by the remaining pack, and may be called once Template has returned. The
// template is empty if there is no such pack or no face, or with an error, which does not fail the measurement.
func (r *Run) Second() (face.Template, error) {
	s := &r.work.second
	s.running.Wait()
	return s.template, s.err
}

// SimulatedFace returns the template that Simulate invents for a seed.
func (v *Verifier) SimulatedFace(seed string) (face.Template, error) {
	r, err := v.newSimulation(seed, nil)
	if err != nil {
		return face.Template{}, err
	}
	return r.selfie.template, nil
}
