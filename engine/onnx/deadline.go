package onnx

import (
	"context"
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

// watchedDevice is a Device whose calls all end. A driver can hang without an error, and a call into it cannot be
// interrupted. A late call is therefore abandoned with everything that it uses, and the device counts as lost. No call
// begins after that, which bounds what is abandoned.
type watchedDevice struct {
	Device
	deadline time.Duration
	onHung   func(error)

	answering context.Context // ends with the first late call, whose error is its cause
	giveUp    context.CancelCauseFunc

	asking     sync.Mutex
	lateHealth chan *Health // the answer to a health check that was abandoned; nil if there is none
}

// watch bounds a device's calls. It reports a late one to onHung, because its caller may have left.
func watch(d Device, deadline time.Duration, onHung func(error)) *watchedDevice {
	w := &watchedDevice{Device: d, deadline: deadline, onHung: onHung}
	w.answering, w.giveUp = context.WithCancelCause(context.Background())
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
		err := fmt.Errorf("%w: it has not answered for %s; check it with 'nvidia-smi'", ErrLost, limit)
		w.giveUp(err)
		w.onHung(err)
		return none, err
	}
}

// Load implements Device.
func (w *watchedDevice) Load(spec NetworkSpec) (LoadedModel, error) {
	model, err := await(w, loadingFactor*w.deadline, func() (LoadedModel, error) { return w.Device.Load(spec) })
	if err != nil {
		return nil, err
	}
	return &watchedModel{model: model, device: w}, nil
}

// health returns the device's health, or nil if it is unknown or takes longer than limit. A late answer does not
// lose the device, whose batches may still run, but the driver is not asked again until it has come.
func (w *watchedDevice) health(limit time.Duration) *Health {
	w.asking.Lock()
	defer w.asking.Unlock()
	if w.lateHealth != nil && len(w.lateHealth) == 0 {
		return nil
	}
	w.lateHealth = nil
	answer := make(chan *Health, 1)
	go func() { answer <- healthOf(w.Device) }()
	select {
	case h := <-answer:
		return h
	case <-time.After(limit):
		w.lateHealth = answer
		return nil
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
	return err
}
