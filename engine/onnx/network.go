package onnx

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Network is a session for a pack's model, together with its input format.
type Network struct {
	*Session
	Model  *pack.Model
	Target picture.Target
	inputs sync.Pool // pool of *[]float32, grown to the largest run
	close  func() error
}

// NewNetwork prepares a model of a pack. Networks of the same model file share one session, so a second pack
// needs memory only for the models in which it differs. For a model that accepts any size, gpuSizes lists the
// sizes that may run on a GPU. compare checks a GPU's results.
func (r *Runtime) NewNetwork(p *pack.Pack, m *pack.Model, compare Comparison, gpuSizes ...Size) *Network {
	s := r.NewSession(m.Name, p.Bytes(m), m.Input.Name, m.Outputs, gpuShapes(m.Input, gpuSizes)...)
	s.compare = compare
	return r.newNetwork(m, s)
}

func (r *Runtime) newNetwork(m *pack.Model, fresh *Session) *Network {
	session, release := r.acquireSession(m, fresh)
	return &Network{
		Session: session,
		close:   sync.OnceValue(release),
		Model:   m,
		Target:  targetOf(m.Input),
		inputs:  sync.Pool{New: func() any { return new([]float32) }},
	}
}

func targetOf(in pack.Input) picture.Target {
	colours := map[pack.Colour]picture.Colour{pack.RGB: picture.RGB, pack.BGR: picture.BGR, pack.Grey: picture.Grey}
	return picture.Target{Width: in.Width, Height: in.Height, Colour: colours[in.Colour], Interleaved: in.Layout == pack.NHWC, Mean: in.Mean, Std: in.Std}
}

// Close frees the model, unless another network shares it.
func (n *Network) Close() error { return n.close() }

// Unshared returns a runtime with the same workers and no devices, whose networks share no session with r's.
func (r *Runtime) Unshared() *Runtime {
	return &Runtime{workers: r.workers, shared: map[string]*sharedSession{}}
}

// sharedSession is a session with the number of networks that use it.
type sharedSession struct {
	*Session
	users int
}

// acquireSession returns the session of a model, which is fresh if it has none yet, and a function that closes it once its last user is done.
func (r *Runtime) acquireSession(m *pack.Model, fresh *Session) (_ *Session, release func() error) {
	key := fmt.Sprintf("%s %q %q %q %d %v", m.SHA256, m.Name, m.Input.Name, m.Outputs, m.Input.Batch, fresh.gpuShapes)
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.shared[key]
	if s == nil {
		s = &sharedSession{Session: fresh}
		s.size = Size{m.Input.Width, m.Input.Height}
		s.samples = r.newSampler(m, s.lines != nil)
		if r.cache != nil {
			s.id = key
		}
		r.shared[key] = s
	}
	s.users++
	return s.Session, func() error {
		r.mu.Lock()
		s.users--
		last := s.users == 0
		if last {
			delete(r.shared, key)
		}
		r.mu.Unlock()
		if !last {
			return nil
		}
		return s.Close()
	}
}

// newInput returns a buffer of the given length, which the caller returns to n.inputs.
func (n *Network) newInput(values int) *[]float32 {
	buf := n.inputs.Get().(*[]float32)
	*buf = slices.Grow((*buf)[:0], values)[:values]
	return buf
}

// Feed runs the model on count pictures of the target's size. fill writes each picture into its part of the
// tensor. use receives the outputs, which are valid only until it returns.
func (n *Network) Feed(ctx context.Context, t picture.Target, count int, fill func(i int, dst []float32), use func([]Output) error) error {
	if b := n.Model.Input.Batch; b != 0 && b != count {
		return fmt.Errorf("%s: %w: batch size is fixed at %d, got %d", n.name, ErrModel, b, count)
	}
	c := t.Channels()
	size := c * t.Width * t.Height
	buf := n.newInput(count * size)
	defer n.inputs.Put(buf)
	data := *buf
	for i := range count {
		fill(i, data[i*size:][:size])
	}
	return n.Run(ctx, inputShape(count, c, Size{t.Width, t.Height}, t.Interleaved), data, use)
}
