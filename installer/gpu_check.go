package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// CUDA 13, which the CUDA pack holds, needs at least this driver and this compute capability.
	oldestDriver, oldestCapability = "580.0", "7.5"
	// ONNX Runtime's CUDA provider has machine code up to the first of these capabilities, and portable code from the second on.
	lastCompiledCapability, firstPortableCapability = "10.0", "12.0"
	// goodGPUMemory is that of a T4, the smallest GPU that the built-in model pack is sized for.
	goodGPUMemory = 16e9
	// smiTimeout ends nvidia-smi, which hangs if a GPU has failed.
	smiTimeout = 30 * time.Second
)

// GPU describes a GPU as NVIDIA's driver reports it.
type GPU struct {
	Index      int    `json:"index"`
	Name       string `json:"name"`
	Driver     string `json:"driver"`
	Capability string `json:"compute_capability"`
	Memory     uint64 `json:"memory_bytes"` // 0 if the driver does not report it
}

// ListGPUs asks nvidia-smi for this server's GPUs.
func ListGPUs(ctx context.Context) ([]GPU, error) {
	ctx, cancel := context.WithTimeout(ctx, smiTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nvidia-smi", "--query-gpu=index,driver_version,compute_cap,memory.total,name", "--format=csv,noheader,nounits")
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	gpus := parseGPUs(string(out))
	if len(gpus) > 0 { // one failed GPU does not hide the others
		return gpus, nil
	}
	if err == nil {
		err = errors.New("no GPU is listed")
	}
	return nil, errors.New(strings.TrimSuffix(fmt.Sprintf("nvidia-smi: %v: %.200s", err, bytes.TrimSpace(out)), ": "))
}

// parseGPUs reads the rows of nvidia-smi, and skips its warnings.
func parseGPUs(text string) (all []GPU) {
	for line := range strings.Lines(text) {
		f := strings.SplitN(strings.TrimSpace(line), ", ", 5)
		index, err := strconv.Atoi(f[0])
		if err != nil || len(f) < 5 {
			continue
		}
		mib, _ := strconv.ParseUint(f[3], 10, 32) // "[N/A]" if the GPU shares the host's memory
		all = append(all, GPU{Index: index, Driver: f[1], Capability: f[2], Memory: mib << 20, Name: f[4]})
	}
	return all
}

// checkGPUs checks the driver and each GPU that the node uses.
func (s Server) checkGPUs(ctx context.Context) (all []Check) {
	if len(s.GPUs) == 0 {
		return nil
	}
	if _, err := os.Stat(s.path("/dev/dxg")); err != nil { // WSL has neither the modules nor their files
		all = append(all, s.checkGPUModule(), s.checkGPUFiles()) // before nvidia-smi, which may create files
	}
	if _, err := os.Stat(s.path(unitFile)); err == nil {
		all = append(all, s.checkGPUAccess())
	}
	const name = "GPU driver"
	const remedy = "install NVIDIA's driver 580 or later, and check it with 'nvidia-smi'"
	found, err := ListGPUs(ctx)
	switch {
	case err != nil:
		return append(all, failCheck(name, err.Error(), remedy))
	case isOlder(found[0].Driver, oldestDriver):
		all = append(all, failCheck(name, found[0].Driver, remedy))
	default:
		all = append(all, passCheck(name, found[0].Driver))
	}
	for _, index := range s.GPUs {
		all = append(all, checkGPU(index, found)...)
	}
	return all
}

func checkGPU(index int, found []GPU) []Check {
	name := fmt.Sprintf("cuda:%d", index)
	at := slices.IndexFunc(found, func(g GPU) bool { return g.Index == index })
	if at < 0 {
		return []Check{failCheck(name, "the driver does not list it", "choose one of the GPUs in 'nvidia-smi -L' with 'gatehouse install --device'")}
	}
	g := found[at]
	model := passCheck(name, g.Name+", compute capability "+g.Capability)
	if isOlder(g.Capability, oldestCapability) {
		model = failCheck(name, model.Found, "use a GPU with compute capability "+oldestCapability+" or later (T4 and newer)")
	}
	if isOlder(lastCompiledCapability, g.Capability) && isOlder(g.Capability, firstPortableCapability) {
		model = failCheck(name, model.Found, fmt.Sprintf("the CUDA pack has no code for this GPU: use one with compute capability %s to %s, or %s or later",
			oldestCapability, lastCompiledCapability, firstPortableCapability))
	}
	memory := passCheck(name+" memory", fmt.Sprintf("%.1f GiB", float64(g.Memory)/(1<<30)))
	if g.Memory == 0 {
		memory.Found = "not reported"
	}
	if float64(g.Memory) < reportedMemoryShare*goodGPUMemory {
		memory = warnCheck(memory.Name, memory.Found, "the models are sized for 16 GB: see with 'gatehouse models verify --device "+name+"' which of them fit")
	}
	return []Check{model, memory}
}

// loadGPUModules is the remedy for what gatehouse-gpu.service does before each start of the node.
const loadGPUModules = "the service of 'gatehouse install --device' sees to that at each start; by hand: nvidia-smi -L && nvidia-modprobe -c 0 -u"

func (s Server) checkGPUModule() Check {
	const name = "GPU module"
	devices, _ := os.ReadFile(s.path("/proc/devices")) // without /proc the module counts as missing
	loaded := slices.Contains(strings.Fields(string(devices)), "nvidia-uvm")
	_, err := exec.LookPath("nvidia-modprobe")
	const remedy = "install nvidia-modprobe, which comes with NVIDIA's driver: the service needs it to load nvidia-uvm after a reboot"
	switch {
	case err != nil && loaded:
		return warnCheck(name, "nvidia-uvm is loaded, but nvidia-modprobe is missing", remedy)
	case err != nil:
		return failCheck(name, "nvidia-uvm is not loaded, and nvidia-modprobe is missing", remedy)
	case !loaded:
		return warnCheck(name, "nvidia-uvm is not loaded", loadGPUModules)
	}
	return passCheck(name, "nvidia-uvm is loaded")
}

func (s Server) checkGPUFiles() Check {
	const name = "GPU device files"
	files := []string{"/dev/nvidiactl", "/dev/nvidia-uvm"}
	gpus, _ := filepath.Glob(s.path("/dev/nvidia[0-9]*")) // their numbers need not be those of nvidia-smi
	for _, c := range gpus {
		files = append(files, "/dev/"+filepath.Base(c))
	}
	if len(gpus) == 0 {
		files = append(files, "/dev/nvidia0")
	}
	var missing, closed []string
	for _, f := range files {
		if st, err := os.Stat(s.path(f)); err != nil {
			missing = append(missing, f)
		} else if st.Mode()&0o006 != 0o006 {
			closed = append(closed, f)
		}
	}
	switch {
	case len(closed) > 0:
		return warnCheck(name, "not open to all users: "+strings.Join(closed, ", "), "make sure that the user "+User+" is in the group of these files")
	case len(missing) > 0:
		return warnCheck(name, "missing: "+strings.Join(missing, ", "), loadGPUModules)
	}
	return passCheck(name, strings.Join(files, ", "))
}

func (s Server) checkGPUAccess() Check {
	const name = "GPU access"
	for _, f := range []string{gpuDropInFile, gpuUnitFile} {
		if _, err := os.Stat(s.path(f)); err != nil {
			return warnCheck(name, f+" is missing", "'gatehouse install' writes it; restart the service afterwards")
		}
	}
	return passCheck(name, "the service may use the GPUs")
}
