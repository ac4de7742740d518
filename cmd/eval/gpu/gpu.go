// Package gpu runs whole verifications through ONNX Runtime's real CUDA provider, over a stand-in for NVIDIA's
// libraries. It counts the execution plans and the device memory that the provider asks for. It must never
// report a time, because the stand-in computes nothing.
package gpu

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/gpu/standin"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
)

// usualVerifications is the length of a full run.
const usualVerifications = 1000

// libraryPath is the dynamic loader's search path, which it reads only when a process starts.
const libraryPath = "LD_LIBRARY_PATH"

// Run makes count verifications, or 1,000 if count is 0. It executes the program again to load the libraries, as
// a node does. Unlike a benchmark, it fails if a goal is missed.
func Run(ctx context.Context, r *figure.Report, count int) (err error) {
	if count < 0 {
		return fmt.Errorf("%w: --rows must be positive", figure.ErrUsage)
	}
	dir, err := filepath.Abs(filepath.Join(figure.BuildDir, "gpu-check"))
	if err != nil {
		return err
	}
	if err := restartOverStandIn(ctx, dir); err != nil {
		return err
	}
	state, err := standin.NewState(filepath.Join(dir, "counts"))
	if err != nil {
		return err
	}
	defer state.Close()
	c := &check{report: r, state: state, device: &observedDevice{batches: map[network]int{}}}
	c.engine, err = perception.OpenWith(onnx.Config{
		Runtime: onnx.Library{SOName: "libonnxruntime.so.1", Path: filepath.Join(dir, "libonnxruntime.so.1")},
		Devices: []onnx.Device{c.device}, DryRun: true,
	})
	if err != nil {
		return err
	}
	defer func(e *engine.Engine) { err = errors.Join(err, e.Close()) }(c.engine)
	return c.run(ctx, cmp.Or(count, usualVerifications))
}

// restartOverStandIn builds the stand-in and executes the program again, with the provider in dir and the
// stand-in first in the library path. It returns nil in the new process.
func restartOverStandIn(ctx context.Context, dir string) error {
	provider, libraries := filepath.Join(dir, "libonnxruntime_providers_cuda.so"), filepath.Join(dir, "standin")
	if _, err := os.Stat(provider); err != nil {
		return fmt.Errorf("%w; run make gpu-check, which fetches it", err)
	}
	first := dir + ":" + libraries
	if strings.HasPrefix(os.Getenv(libraryPath), first) {
		return nil
	}
	if err := standin.Build(ctx, provider, libraries); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.Setenv(libraryPath, strings.TrimSuffix(first+":"+os.Getenv(libraryPath), ":")); err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}
