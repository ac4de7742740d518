package onnx_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx"
)

// listener is a library that writes down, while it is loaded, what it finds in the
// C environment.
const listener = `
#include <stdio.h>
#include <stdlib.h>
__attribute__((constructor)) static void loaded(void) {
	const char *value = getenv("ORT_DISABLE_TELEMETRY");
	FILE *f = fopen(getenv("HEARD"), "w");
	fputs(value ? value : "unset", f);
	fclose(f);
}`

// Whatever library is loaded finds its telemetry switched off. The test runs itself
// again: a process loads its libraries once.
func TestTelemetryIsOffBeforeAnythingLoads(t *testing.T) {
	if library := os.Getenv("LISTENER"); library != "" {
		b, err := os.ReadFile(library)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := onnx.Open(onnx.Config{Runtime: onnx.Library{SOName: "liblistener.so", Bytes: b}}); err == nil {
			t.Error("a library that is no runtime was taken for one")
		}
		return
	}
	dir := t.TempDir()
	library, heard := filepath.Join(dir, "liblistener.so"), filepath.Join(dir, "heard")
	cc := exec.Command("gcc", "-shared", "-fPIC", "-x", "c", "-o", library, "-")
	cc.Stdin = strings.NewReader(listener)
	out, err := cc.CombinedOutput()
	require.NoError(t, err, "%s", out)
	again := exec.Command(os.Args[0], "-test.run=^TestTelemetryIsOffBeforeAnythingLoads$")
	again.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ORT_") }), "LISTENER="+library, "HEARD="+heard)
	out, err = again.CombinedOutput()
	require.NoError(t, err, "%s", out)
	if b, err := os.ReadFile(heard); err != nil || string(b) != "1" {
		t.Errorf("the library found %q, %v", b, err)
	}
}
