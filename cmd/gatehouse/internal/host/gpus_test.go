package host

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/onnx"
)

// A GPU is suspended after it crashed a process, but not after a clean exit.
func TestGPUsRestAfterAFault(t *testing.T) {
	dir, now := t.TempDir(), time.Now().Round(0)
	gpus := []onnx.Device{onnx.CUDA(0), onnx.CUDA(1)}
	next := func() *gpuFaultLog {
		t.Helper()
		l, err := openGPUFaultLog(dir, gpus, now)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	ends := func(l *gpuFaultLog, lost string) {
		t.Helper()
		if err := l.recordExit(lost, now); err != nil {
			t.Fatal(err)
		}
	}
	l := next()
	if len(l.Resting) != 0 {
		t.Errorf("at first: %v", l.Resting)
	}
	ends(l, "")
	l = next()
	if len(l.Resting) != 0 {
		t.Errorf("after a good end: %v", l.Resting)
	}
	ends(l, "cuda:1")
	l = next()
	if len(l.Resting) != 1 || !l.Resting["cuda:1"].After(now) {
		t.Errorf("after a lost GPU: %v", l.Resting)
	}
	if l = next(); len(l.Resting) != 2 { // the previous process crashed
		t.Errorf("after a sudden end: %v", l.Resting)
	}
	l.Boot = "another"
	l.Resting = nil
	if err := l.save(); err != nil {
		t.Fatal(err)
	}
	if l = next(); len(l.Resting) != 0 {
		t.Errorf("after a power cut: %v", l.Resting)
	}
}

func TestNodeDoesNotRestartOnceADriverHangs(t *testing.T) {
	var restarts []error
	lose := restartUnlessHung(slog.New(slog.DiscardHandler), func(cause error) { restarts = append(restarts, cause) })
	lose("cuda:0", onnx.ErrLost)
	lose("cuda:1", onnx.ErrHung)
	lose("cuda:2", onnx.ErrLost)
	assert.Equal(t, []error{gpuLostError("cuda:0")}, restarts, "restarts")
}
