package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/engine/onnx"
	"gatehouse/store/disk"
)

// gpuCooldown is how long a GPU stays unused after it crashed a process. If the fault persists, each new
// attempt costs the node a restart.
const gpuCooldown = 10 * time.Minute

// gpuFaultLog records across restarts which GPUs failed. The worst GPU faults kill the process, sometimes
// without any error.
type gpuFaultLog struct {
	Boot    string               `json:"boot"`    // boot ID: a power cut is not a GPU fault
	Running []string             `json:"running"` // GPUs of a process that has not exited cleanly
	Resting map[string]time.Time `json:"resting,omitempty"`

	path string
	mu   sync.Mutex
}

// openGPUFaultLog reads the previous process's record, and notes that this process uses devices.
func openGPUFaultLog(dir string, devices []onnx.Device, now time.Time) (*gpuFaultLog, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	l := &gpuFaultLog{path: filepath.Join(dir, "cards.json")}
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return nil, err
	}
	boot := strings.TrimSpace(string(b))
	b, err = os.ReadFile(l.path)
	if err == nil && json.Unmarshal(b, l) != nil {
		*l = gpuFaultLog{path: l.path} // treat a truncated file as missing
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if l.Resting == nil {
		l.Resting = map[string]time.Time{}
	}
	for _, name := range l.Running {
		if l.Boot == boot {
			l.Resting[name] = now.Add(gpuCooldown)
		}
	}
	l.Boot, l.Running = boot, nil
	for _, d := range devices {
		l.Running = append(l.Running, d.Name())
	}
	return l, l.save()
}

// Device implements appliance.GPUs.
func (l *gpuFaultLog) Device(gpu onnx.CUDA) onnx.Device { return gpu }

// NoteInUse implements appliance.GPUs.
func (l *gpuFaultLog) NoteInUse(names []string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Running = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool { return name == "cpu" })
	return l.save()
}

// recordExit records a requested shutdown, or a restart caused by the GPU named in lost.
func (l *gpuFaultLog) recordExit(lost string, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Running = nil
	if lost != "" {
		l.Resting[lost] = now.Add(gpuCooldown)
	}
	return l.save()
}

func (l *gpuFaultLog) save() error {
	b, err := json.Marshal(l)
	if err != nil {
		return err
	}
	return disk.WriteFile(l.path, append(b, '\n'), 0o600)
}

// restartUnlessHung returns what a node does when it loses a GPU. CUDA works again only in a new process, so the node
// calls restart. Once a driver has hung, it stays up and uses the CPU instead: exec and exit both wait for every
// thread, so a node that closed its ports might never open them again.
func restartUnlessHung(log *slog.Logger, restart func(error)) func(device string, cause error) {
	var hasHung atomic.Bool
	return func(device string, cause error) {
		if errors.Is(cause, onnx.ErrHung) {
			hasHung.Store(true)
		}
		if hasHung.Load() {
			log.Error("GPU lost: the node works without it until it is restarted", "device", device, "error", cause)
			return
		}
		log.Error("GPU lost: the node hands over and restarts", "device", device, "error", cause)
		restart(gpuLostError(device))
	}
}

// gpuWithoutPack is a GPU whose libraries are lost or damaged. It refuses every model, which moves them to the CPU and raises the alarm.
type gpuWithoutPack struct {
	onnx.Device
	cause error
}

// Load implements onnx.Device.
func (g gpuWithoutPack) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) {
	return nil, fmt.Errorf("%w: %w; copy the CUDA pack again, and restart the node", onnx.ErrUnusable, g.cause)
}
