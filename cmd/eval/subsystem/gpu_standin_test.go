package subsystem

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// providerSource stands for the provider. It links to one function of the stand-in's sources and to one that needs a
// stub, looks up cuDNN's at run time, and prints what the calls return.
const providerSource = `
#include <dlfcn.h>
#include <stdio.h>
int cudaMalloc(void **, size_t), cudaFree(void *), cudaMemcpy(void *, void *, size_t, int), cudaMemset(void);
int main(void) {
	void *a, *b, *c, *d, *cudnn = dlopen("libcudnn.so.9", RTLD_NOW);
	int (*create)(int, void **) = dlsym(cudnn, "cudnnBackendCreateDescriptor"), (*finalise)(void *) = dlsym(cudnn, "cudnnBackendFinalize");
	int (*stub)(void) = dlsym(cudnn, "cudnnPoolingForward"), (*handle)(void **) = dlsym(cudnn, "cudnnCreate");
	for (int type = 4; type <= 6; type++) create(type, &d), finalise(d);
	handle(&d), handle(&d);
	cudaMalloc(&a, 1000), cudaMalloc(&b, 300), cudaFree(a);
	int value = 7, fault = cudaMemcpy(&value, b, sizeof value, 2);
	printf("%d %d %d %d", cudaMalloc(&c, 16ul << 30), fault, value, cudaMemset() + stub());
}`

func TestTheLibrariesCountAndFail(t *testing.T) {
	dir, linked := t.TempDir(), t.TempDir()
	const runtime = "void cudaMalloc(void) {} void cudaFree(void) {} void cudaMemcpy(void) {} void cudaMemset(void) {}"
	if err := compile(t.Context(), linked, "libcudart.so.13", runtime, "-x", "c", "-", "-Wl,--default-symver"); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(linked, "caller")
	cc := exec.Command("cc", "-o", program, "-x", "c", "-", "-x", "none", filepath.Join(linked, "libcudart.so.13"), "-ldl")
	cc.Stdin = strings.NewReader(providerSource)
	out, err := cc.CombinedOutput()
	require.NoError(t, err, "%s", out)
	if err := buildStandIn(t.Context(), program, dir); err != nil {
		t.Fatal(err)
	}
	t.Setenv(stateVariable, "") // restores it afterwards
	state, err := newStandInState(filepath.Join(dir, "counts"))
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	if err := state.Inject(700); err != nil {
		t.Fatal(err)
	}
	run := exec.Command(program)
	run.Env = append(os.Environ(), "LD_LIBRARY_PATH="+dir)
	if out, err := run.CombinedOutput(); err != nil || string(out) != "2 700 0 0" {
		t.Fatalf("got %q, %v; want out of memory, the fault, a zero result and success from the stubs", out, err)
	}
	want := deviceCounts{Fault: 700, Plans: 1, Handles: 2, Used: 300, Peak: 1300}
	if got, err := state.Counts(); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
