package main

import (
	"archive/zip"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// A program in another module builds from the archive alone, without a C compiler or a network, and gets a result.
func TestClientModule(t *testing.T) {
	testtier.Full(t)
	dir := t.TempDir()
	require.NoError(t, writeClientModule("../..", filepath.Join(dir, clientArchive)))
	archive, err := zip.OpenReader(filepath.Join(dir, clientArchive))
	require.NoError(t, err)
	defer archive.Close()
	require.NoError(t, os.CopyFS(dir, archive))
	assert.FileExists(t, filepath.Join(dir, "gatehouse-go/appliance/client/relay/relay.go"))

	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "Bearer gh_key", r.Header.Get("Authorization"), "the credential")
		assert.Contains(t, r.FormValue("session"), `"subject_ref":"4711"`)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"id":"ses_1","state":"approved"}`)
	}))
	node.EnableHTTP2 = true
	node.StartTLS()
	defer node.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ca.pem"), ca, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a.jpg"), []byte("\xff\xd8\xff\xe0"), 0o600))

	run := exec.Command("sh", "-ec", `go mod init bank
		go mod edit -require gatehouse@v0.0.0 -replace gatehouse=./gatehouse-go
		cp gatehouse-go/appliance/client/example/main.go .
		go run . 4711 a.jpg a.jpg`)
	run.Dir = dir
	run.Env = append(os.Environ(), "CGO_ENABLED=0", "GOPROXY=off", "SERVER="+node.URL, "CA=ca.pem", "KEY=gh_key")
	out, err := run.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Contains(t, string(out), "ses_1 approved\n")
}
