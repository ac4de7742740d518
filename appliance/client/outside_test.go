package client_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/testtier"
)

// A program in another module builds from this checkout alone, without a C compiler, and gets a response.
func TestOutsideProgram(t *testing.T) {
	testtier.Full(t)
	dir := t.TempDir()
	program, ca := filepath.Join(dir, "outside"), filepath.Join(dir, "ca.pem")
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir = filepath.Join("testdata", "outside")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOPROXY=off", "GOFLAGS=-mod=readonly")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	n := start(t, ok(`{"id":"ses_1"}`))
	if err := os.WriteFile(ca, n.ca(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := exec.Command(program, n.URL, ca)
	run.Env = append(os.Environ(), "GATEHOUSE_KEY="+key)
	if out, err := run.CombinedOutput(); err != nil || string(out) != "ses_1\n" {
		t.Fatalf("%v: %s", err, out)
	}
	if c := n.received()[0]; c.method+" "+c.uri != "POST /v1/sessions" || c.header.Get("Authorization") != "Bearer "+key ||
		!strings.Contains(string(c.body), `"kind":"identity"`) {
		t.Errorf("%+v", c)
	}
}
