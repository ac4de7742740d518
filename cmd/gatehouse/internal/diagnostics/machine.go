package diagnostics

import (
	"context"
	"os"
	"runtime"
	"strings"
	"syscall"

	"gatehouse/installer"
)

// machine describes the hardware that a benchmark ran on.
type machine struct {
	CPU    string          `json:"cpu"`
	Cores  int             `json:"cores"`
	Memory uint64          `json:"memory_bytes"`
	GPUs   []installer.GPU `json:"gpus,omitempty"`
}

// describeMachine returns what can be found out. A missing detail is no reason to discard a measurement.
func describeMachine(ctx context.Context, withGPUs bool) machine {
	m := machine{CPU: "unknown CPU", Cores: runtime.NumCPU()}
	cpuinfo, _ := os.ReadFile("/proc/cpuinfo")
	for line := range strings.Lines(string(cpuinfo)) {
		if key, name, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == "model name" {
			m.CPU = strings.TrimSpace(name)
			break
		}
	}
	var info syscall.Sysinfo_t
	if syscall.Sysinfo(&info) == nil {
		m.Memory = info.Totalram * uint64(info.Unit)
	}
	if withGPUs {
		m.GPUs, _ = installer.ListGPUs(ctx)
	}
	return m
}
