package onnx

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// defaultDeadline is how long a batch may take. A sound GPU needs a fraction of a second.
	defaultDeadline = 10 * time.Second
	// loadingFactor extends the deadline for loading and warming up, in which the driver may compile its kernels.
	loadingFactor = 30
	// healthDivisor shortens the deadline for a health check, which must not hold up the node's other checks.
	healthDivisor = 10
)

// ErrHung is an ErrLost after which a thread is still in the driver. The kernel may be unable to end that thread, and
// then the process can neither exit nor execute a program.
var ErrHung = fmt.Errorf("%w: its driver hangs", ErrLost)

// errAbandoned is an ErrLost that is no fault of the device.
var errAbandoned = fmt.Errorf("%w: the process is stopping", ErrLost)

// AbandonDevices ends all waiting for the GPUs' driver, for good. The CPU takes their work, and their memory is not
// freed, so it is only for a process that is about to exit.
func (r *Runtime) AbandonDevices() { r.abandon(errAbandoned) }

// watchedDevice is a Device whose calls all end. A driver can hang without an error, and a call into it cannot be
// interrupted. A late call is therefore abandoned with everything that it uses, and the device counts as lost. No call
// begins after that, which bounds what is abandoned.
type watchedDevice struct {
	Device
	deadline time.Duration
	onHung   func(error)

	answering context.Context // its cause is the error of the first late call, or errAbandoned
	giveUp    context.CancelCauseFunc

	asking     sync.Mutex
	askedAt    time.Time    // of the latest health check
	lateHealth chan *Health // the answer to a health check that was abandoned; nil if there is none
}

// watch bounds a device's calls, and ends them with ctx. It reports a late one to onHung, because its caller may have left.
func watch(ctx context.Context, d Device, deadline time.Duration, onHung func(error)) *watchedDevice {
	w := &watchedDevice{Device: d, deadline: deadline, onHung: onHung}
	w.answering, w.giveUp = context.WithCancelCause(ctx)
	return w
}

// await returns the result of a call into the driver, or ErrLost as soon as this call or another is late.
func await[T any](w *watchedDevice, limit time.Duration, call func() (T, error)) (none T, _ error) {
	if err := context.Cause(w.answering); err != nil {
		return none, err
	}
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = call()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-w.answering.Done():
		return none, context.Cause(w.answering)
	case <-time.After(limit):
		err := fmt.Errorf("%w and has not answered for %s; check it with 'nvidia-smi', and then restart the node", ErrHung, limit)
		w.giveUp(err)
		w.onHung(err)
		return none, err
	}
}

func (w *watchedDevice) isAbandoned() bool {
	return errors.Is(context.Cause(w.answering), errAbandoned)
}

// Load implements Device.
func (w *watchedDevice) Load(spec NetworkSpec) (LoadedModel, error) {
	model, err := await(w, loadingFactor*w.deadline, func() (LoadedModel, error) { return w.Device.Load(spec) })
	if err != nil {
		return nil, err
	}
	return &watchedModel{model: model, device: w}, nil
}

// health returns the device's health, or nil if it is unknown or takes longer than limit. The driver is not asked
// again until a late answer has come, and counts as silent once that has taken as long as a batch may.
func (w *watchedDevice) health(limit time.Duration) (_ *Health, isSilent bool) {
	w.asking.Lock()
	defer w.asking.Unlock()
	if w.answering.Err() != nil {
		return nil, false
	}
	if w.lateHealth != nil && len(w.lateHealth) == 0 {
		return nil, time.Since(w.askedAt) >= w.deadline
	}

	w.lateHealth, w.askedAt = nil, time.Now()
	answer := make(chan *Health, 1)
	go func() { answer <- healthOf(w.Device) }()
	select {
	case h := <-answer:
		return h, false
	case <-w.answering.Done():
		return nil, false
	case <-time.After(limit):
		w.lateHealth = answer
		return nil, limit >= w.deadline
	}
}

// watchedModel is a model on a watchedDevice.
type watchedModel struct {
	model  LoadedModel
	device *watchedDevice
	runs   int
}

// Run implements LoadedModel. After ErrLost the driver may still read data, so the caller must not write to it again.
func (m *watchedModel) Run(shape []int64, data []float32) ([]Output, error) {
	limit := m.device.deadline
	if m.runs++; m.runs <= warmUpRuns {
		limit *= loadingFactor
	}
	return await(m.device, limit, func() ([]Output, error) { return m.model.Run(shape, data) })
}

// Close implements LoadedModel.
func (m *watchedModel) Close() error {
	_, err := await(m.device, m.device.deadline, func() (any, error) { return nil, m.model.Close() })
	if errors.Is(err, errAbandoned) {
		return nil
	}
	return err
}
