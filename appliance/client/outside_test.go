package client_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// A program in another module builds from this checkout alone, without a C compiler, and gets a response.
func TestOutsideProgram(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	dir := t.TempDir()
	program, ca := filepath.Join(dir, "outside"), filepath.Join(dir, "ca.pem")
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir = filepath.Join("testdata", "outside")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOPROXY=off", "GOFLAGS=-mod=readonly")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	n := start(t, ok(`{"id":"ses_1"}`))
	if err := os.WriteFile(ca, n.ca(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := exec.Command(program, n.URL, ca)
	run.Env = append(os.Environ(), "GATEHOUSE_KEY="+key)
	out, err = run.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, "ses_1\n", string(out), "CombinedOutput")
	c := n.received()[0]
	assert.Equal(t, "POST /v1/sessions", c.method+" "+c.uri, "method +   + uri")
	assert.Equal(t, "Bearer "+key, c.header.Get("Authorization"), "Authorization")
	assert.Contains(t, string(c.body), `"kind":"identity"`)
}
