// Package engine extracts signals from pictures. It opens a model pack and provides the face analyser and the
// document reader.
//
// It has no access to tenants, the clock or the network, reads only model files, and must never make a
// decision about a person.
package engine

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/picture/sandbox"
	"gatehouse/engine/specimen"
)

// Config configures an Engine.
type Config struct {
	Runtime onnx.Config
	// Pack may be nil. The engine then only decodes pictures and lends its runtime to others (WithPack).
	Pack *pack.Pack
	// Decoders are the libraries for formats that are decoded in a sandboxed process. It also supplies
	// the sample photographs and the font, without which models are placed on GPUs unmeasured, the spellers of names, and
	// the built-in pack, which lends its mesh and its visibility model to a pack that lacks them.
	Decoders sandbox.Libraries
}

// Engine is safe for concurrent use until Close.
type Engine struct {
	Faces     *face.Analyser
	Documents *document.Reader

	runtime  *onnx.Runtime
	pack     *pack.Pack
	decoders sandbox.Libraries
	builtin  func() (*pack.Pack, error)
}

// Open loads the runtime. Models are loaded at their first use, or by Warm.
func Open(c Config) (*Engine, error) {
	if c.Decoders != nil {
		c.Runtime.Samples = sampleSource(c.Decoders).pictures
	}
	rt, err := onnx.Open(c.Runtime)
	if err != nil {
		return nil, err
	}
	e := &Engine{runtime: rt, decoders: c.Decoders, builtin: sync.OnceValues(func() (*pack.Pack, error) { return openBuiltin(c.Decoders) })}
	if c.Pack == nil {
		return e, nil
	}
	return e.WithPack(c.Pack)
}

func openBuiltin(read sandbox.Libraries) (*pack.Pack, error) {
	if read == nil {
		return nil, fmt.Errorf("model for %s or %s %w", pack.FaceMesh, pack.FaceVisibility, pack.ErrMissing)
	}
	b, err := read(pack.BuiltinFile)
	if err != nil {
		return nil, err
	}
	return pack.Open(b)
}

// WithPack returns an engine for another pack. It shares e's workers, and the models that both packs have. Each
// engine must be closed.
func (e *Engine) WithPack(p *pack.Pack) (*Engine, error) {
	p, err := p.Complete(e.builtin)
	if err != nil {
		return nil, err
	}
	// A pack that is rejected half-way would keep the shared sessions of its first models for ever. Building an
	// engine loads nothing, so try it first where nothing is shared.
	if _, err := e.build(e.runtime.Unshared(), p); err != nil {
		return nil, err
	}
	return e.build(e.runtime, p)
}

func (e *Engine) build(rt *onnx.Runtime, p *pack.Pack) (_ *Engine, err error) {
	other := &Engine{runtime: rt, pack: p, decoders: e.decoders, builtin: e.builtin}
	if other.Faces, err = face.New(rt, p); err != nil {
		return nil, err
	}
	if other.Documents, err = document.New(rt, p, e.decoders); err != nil {
		return nil, err
	}
	return other, nil
}

// Pack returns the model pack in use.
func (e *Engine) Pack() *pack.Pack { return e.pack }

// Workers returns the maximum number of concurrent inferences.
func (e *Engine) Workers() int { return e.runtime.Workers() }

// AvailableWorkers returns how many workers are usable now. It is less than Workers while a GPU is suspended.
func (e *Engine) AvailableWorkers() int { return e.runtime.AvailableWorkers() }

// Cores returns the maximum number of concurrent inferences on the CPU.
func (e *Engine) Cores() int { return e.runtime.Cores() }

// SetCores changes Cores, for all engines that share e's runtime.
func (e *Engine) SetCores(n int) { e.runtime.SetCores(n) }

// DeviceNames returns the devices that run the models, as --device names them.
func (e *Engine) DeviceNames() []string { return e.runtime.DeviceNames() }

// SetDevices changes the devices of all engines that share e's runtime; see onnx.Runtime.SetDevices.
func (e *Engine) SetDevices(gpus []onnx.Device, both bool) error {
	return e.runtime.SetDevices(gpus, both)
}

// AbandonDevices lets a process stop without waiting for a GPU; see onnx.Runtime.AbandonDevices.
func (e *Engine) AbandonDevices() { e.runtime.AbandonDevices() }

// Begin starts a job of several sequential inferences. The caller must call end when the job is done.
func (e *Engine) Begin(ctx context.Context) (_ context.Context, end func()) {
	return e.runtime.Begin(ctx)
}

// Devices returns the status of the devices other than the CPU.
func (e *Engine) Devices() []onnx.DeviceStatus { return e.runtime.Devices() }

// Placements returns where each open model runs, also those of other packs, with the measurements that decided it.
func (e *Engine) Placements() []onnx.Placement { return e.runtime.Placements() }

// RuntimeVersion returns the version of ONNX Runtime.
func (e *Engine) RuntimeVersion() string { return e.runtime.Version() }

// Networks returns all models of the pack that the engine uses.
func (e *Engine) Networks() []*onnx.Network {
	if e.pack == nil {
		return nil
	}
	return append(e.Faces.Networks(), e.Documents.Networks()...)
}

// Warm loads all models now, so that the first request does not wait and load errors show up early.
func (e *Engine) Warm() error {
	for _, n := range e.Networks() {
		if err := n.Warm(); err != nil {
			return err
		}
	}
	return nil
}

// Close waits for running inferences and frees the models.
func (e *Engine) Close() error {
	var errs []error
	for _, n := range e.Networks() {
		errs = append(errs, n.Close())
	}
	if e.Documents != nil {
		errs = append(errs, e.Documents.CloseSpellers())
	}
	return errors.Join(errs...)
}

// workingSide is the minimum long side, in pixels, to which pictures are downscaled during decoding. At this
// size, a face a tenth of the picture's width has 24 px between the eyes, and an MRZ half the width has 22 px
// per character.
const workingSide = 2000

// Decode decodes a picture with the engine's limits. It supports only the formats whose decoders are part of the program.
func Decode(ctx context.Context, data []byte) (*picture.Picture, error) {
	return picture.Decode(ctx, data, defaultLimits())
}

func defaultLimits() picture.Limits {
	l := picture.DefaultLimits()
	l.LongSide = workingSide
	return l
}

// maxSpareCores limits the extra cores used to decode a picture: an iPhone picture has six rows of tiles, and
// each decoder takes 10 ms to start.
const maxSpareCores = 5

// decodeLimits returns the decoding limits for a caller that holds a worker slot.
func (e *Engine) decodeLimits() picture.Limits {
	l := defaultLimits()
	l.Decoders, l.Spare = e.decoders, min(e.runtime.IdleWorkers(), maxSpareCores)
	return l
}

// Decode decodes a picture of any supported format. It takes a worker slot, so the number of workers bounds
// concurrent decoding.
func (e *Engine) Decode(ctx context.Context, data []byte) (p *picture.Picture, err error) {
	err = e.runtime.Do(ctx, func() error {
		if p, err = picture.Decode(ctx, data, e.decodeLimits()); err == nil {
			err = rejectSpecimens(p)
		}
		return err
	})
	return p, err
}

// DecodePages decodes the sides of a document. A scan may contain two sides.
func (e *Engine) DecodePages(ctx context.Context, data []byte) (all []*picture.Picture, err error) {
	err = e.runtime.Do(ctx, func() error {
		if all, err = picture.DecodePages(ctx, data, e.decodeLimits()); err == nil {
			err = rejectSpecimens(all...)
		}
		return err
	})
	return all, err
}

// DecodePage decodes one page of a file that may have many. It returns picture.ErrNoPage after the last.
func (e *Engine) DecodePage(ctx context.Context, data []byte, index int) (p *picture.Picture, err error) {
	err = e.runtime.Do(ctx, func() error {
		if p, err = picture.DecodePage(ctx, data, index, e.decodeLimits()); err == nil {
			err = rejectSpecimens(p)
		}
		return err
	})
	return p, err
}

// rejectSpecimens returns picture.ErrSpecimen if any picture is a test specimen that encodes an outcome.
func rejectSpecimens(all ...*picture.Picture) error {
	for _, p := range all {
		if specimen.DecodeOutcome(p) != nil {
			return picture.ErrSpecimen
		}
	}
	return nil
}

// SpecimenOutcome returns the outcome that a picture encodes for a test tenant, or nil if there is none. It
// returns the same errors as DecodePages.
func (e *Engine) SpecimenOutcome(ctx context.Context, data []byte) (o *specimen.Outcome, err error) {
	all, err := e.DecodePagesForDisplay(ctx, data)
	for i := 0; i < len(all) && o == nil; i++ {
		o = specimen.DecodeOutcome(all[i])
	}
	return o, err
}

// DecodePagesForDisplay is like DecodePages, but also accepts specimens. Use it for pictures that are only
// shown to people.
func (e *Engine) DecodePagesForDisplay(ctx context.Context, data []byte) (all []*picture.Picture, err error) {
	err = e.runtime.Do(ctx, func() error {
		all, err = picture.DecodePages(ctx, data, e.decodeLimits())
		return err
	})
	return all, err
}

// Status is the result of a signal's check.
type Status string

const (
	Passed      Status = "passed"
	Failed      Status = "failed"
	Unavailable Status = "unavailable" // not measured; never a pass
)

// Signal is one measured fact.
type Signal struct {
	Name      string   `json:"name"`
	Value     *float64 `json:"value"` // nil if not measured
	Unit      string   `json:"unit,omitempty"`
	Threshold *float64 `json:"threshold,omitempty"`
	Status    Status   `json:"status"`
	// FMR is the published false match rate at Value. It is set for every similarity score.
	FMR   *float64 `json:"fmr,omitempty"`
	Model string   `json:"model,omitempty"` // model ID in the pack
	// Milliseconds is the duration of the stage that measured the signal.
	Milliseconds float64 `json:"ms,omitempty"`
	Note         string  `json:"note,omitempty"`
}
