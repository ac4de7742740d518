package installer_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
	"gatehouse/installer/bundle"
)

const (
	gpuUnit    = "/etc/systemd/system/gatehouse-gpu.service"
	gpuDropIn  = "/etc/systemd/system/gatehouse.service.d/gpu.conf"
	gpuPack    = "/opt/gatehouse/releases/1.0.0/gatehouse-cuda.pack"
	gpuLibrary = "/opt/gatehouse/releases/1.0.0/lib/libcudart.so.13"
)

func runSteps(t *testing.T, i *installer.Installation) []string {
	t.Helper()
	all, err := i.Steps()
	return steps(t, all, err)
}

func addGPU(t *testing.T, i *installer.Installation) {
	t.Helper()
	var pack strings.Builder
	require.NoError(t, bundle.Write(&pack, "cuda-1", []bundle.Source{{Name: "libcudart.so.13", Bytes: 7, From: strings.NewReader("library")}}))
	save(t, i.Root, "medium/cuda.pack", pack.String())
	manifest := regexp.MustCompile(`(?s)\{.*\}\n`).FindString(pack.String())
	i.PackSum = fmt.Sprintf("%x", sha256.Sum256([]byte(manifest)))
	i.GPU = installer.GPUSetup{Access: true, NeedsPack: true, Pack: i.Root + "/medium/cuda.pack"}
	runSteps(t, i)
}

func TestGPUIsAddedAndRemoved(t *testing.T) {
	i := image(t)
	has := func(want bool) {
		t.Helper()
		for _, f := range []string{gpuUnit, gpuDropIn, gpuPack} {
			if st, err := os.Stat(i.Root + f); (err == nil) != want || want && st.Mode() != 0o644 {
				t.Errorf("%s: %v, %v; should exist: %v", f, st, err, want)
			}
		}
	}
	runSteps(t, i)
	has(false)
	addGPU(t, i)
	has(true)
	b, err := os.ReadFile(i.Root + installer.CUDALibraries + "/libcudart.so")
	assert.Equal(t, "library", string(b), "ReadFile: %v", err)
	if again := runSteps(t, i); len(again) > 0 {
		t.Errorf("again: %q", again)
	}

	if err := os.Chmod(i.Root+installer.ConfigFile, 0o640); err != nil {
		t.Fatal(err)
	}
	i.GPU, i.NewConfig = installer.GPUSetup{RemovePacks: true}, "device: cpu\n"
	runSteps(t, i)
	has(false)
	b, _ = os.ReadFile(i.Root + installer.ConfigFile)
	if st, err := os.Stat(i.Root + installer.ConfigFile); err != nil || st.Mode() != 0o640 || string(b) != i.NewConfig {
		t.Errorf("the configuration: %q, %v, %v", b, st, err)
	}

	addGPU(t, i)
	all, err := i.RemovalSteps()
	steps(t, all, err)
	has(false)
	i.GPU.Pack = ""
	if _, err := i.Steps(); err == nil || !strings.Contains(err.Error(), "--runtime") {
		t.Errorf("an installation without the pack: %v", err)
	}
}

// A newer program's pack would not help the release that the service runs.
func TestGPUNeedsThePackOfTheCurrentRelease(t *testing.T) {
	i := image(t)
	runSteps(t, i)
	i.Version, i.GPU = "2.0.0", installer.GPUSetup{Access: true, NeedsPack: true, Pack: i.Program}
	_, err := i.Steps()
	assert.ErrorContains(t, err, "runs release 1.0.0")
}

func TestSystemdAcceptsTheGPUUnits(t *testing.T) {
	analyze := systemdAnalyze(t)
	i := image(t)
	addGPU(t, i)
	// The program exists only in the image.
	save(t, i.Root, "etc/systemd/system/gatehouse.service", strings.Replace(installer.Unit, "/opt/gatehouse/current/bin/gatehouse", "/usr/bin/env", 1))
	dir := i.Root + "/etc/systemd/system/"
	out, err := exec.Command(analyze, "verify", "--man=no", dir+"gatehouse.service", dir+"gatehouse-gpu.service").CombinedOutput()
	// an unknown key is only a warning
	require.NoError(t, err, "%s", out)
	assert.NotContains(t, string(out), "gatehouse")
}

func TestChecksOfTheGPUs(t *testing.T) {
	const t4 = "0, 580.82.07, 7.5, 15360, Tesla T4"
	for _, c := range []struct {
		name, smi        string
		loaded, modprobe bool
		want             map[string]string // check: verdict and words
	}{
		{"good", "echo '" + t4 + "'", true, true, map[string]string{"GPU driver": "pass 580.82.07", "cuda:0": "pass Tesla T4",
			"cuda:0 memory": "pass 15.0 GiB", "GPU module": "pass loaded", "GPU device files": "pass /dev/nvidia3", "GPU access": "warn gpu.conf"}},
		{"rebooted", "echo '" + t4 + "'", false, true, map[string]string{"GPU module": "warn not loaded", "GPU device files": "warn /dev/nvidia-uvm"}},
		{"old", "echo '0, 535.183.01, 6.1, 8192, Tesla P4'", false, false, map[string]string{"GPU driver": "fail 535", "cuda:0": "fail 6.1",
			"cuda:0 memory": "warn 8.0 GiB", "GPU module": "fail nvidia-modprobe"}},
		{"B200", "echo '0, 590.1, 10.0, 183359, B200'", true, true, map[string]string{"cuda:0": "pass 10.0"}},
		{"B300", "echo '0, 590.1, 10.3, 275040, B300'", true, true, map[string]string{"cuda:0": "fail 10.3"}},
		{"shared memory", "echo 'WARNING: a, b, c, d, e'; echo '0, 590.1, 12.1, [N/A], GB10'", true, false,
			map[string]string{"cuda:0": "pass 12.1", "cuda:0 memory": "warn not reported", "GPU module": "warn nvidia-modprobe"}},
		{"other GPU", "echo '1, 580.82.07, 8.9, 23034, L4'; exit 15", true, true, map[string]string{"cuda:0": "fail does not list"}},
		{"no driver", "echo 'cannot communicate'; exit 9", false, true, map[string]string{"GPU driver": "fail cannot communicate"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			create := func(name, text string, mode os.FileMode) {
				save(t, root, name, text)
				if err := os.Chmod(filepath.Join(root, name), mode); err != nil {
					t.Fatal(err)
				}
			}
			t.Setenv("PATH", root+"/bin")
			create("bin/nvidia-smi", "#!/bin/sh\n"+c.smi+"\n", 0o755)
			create("usr/lib/systemd/system/gatehouse.service", "", 0o644)
			if c.modprobe {
				create("bin/nvidia-modprobe", "", 0o755)
			}
			if c.loaded {
				create("proc/devices", "Character devices:\n195 nvidia\n510 nvidia-uvm\n", 0o644)
				for _, f := range []string{"nvidiactl", "nvidia-uvm", "nvidia3"} {
					create("dev/"+f, "", 0o666)
				}
			}
			all := installer.CheckGPUs(installer.Server{Layout: installer.Layout{Root: root}, GPUs: []int{0}}, t.Context())
			for name, want := range c.want {
				verdict, words, _ := strings.Cut(want, " ")
				got := find(t, all, name)
				if string(got.Verdict) != verdict || !strings.Contains(got.Found, words) || (verdict == "pass") != (got.Remedy == "") {
					t.Errorf("%+v, want %s", got, want)
				}
			}
		})
	}
}

func FuzzParseGPUs(f *testing.F) {
	f.Add("0, 580.82.07, 7.5, 15360, Tesla T4\n")
	f.Fuzz(func(t *testing.T, text string) {
		if n := len(installer.ParseGPUs(text)); n > strings.Count(text, "\n")+1 {
			t.Errorf("%d GPUs in %q", n, text)
		}
	})
}
