package main_test

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/testtier"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

func TestEnableABackupWithANewSecret(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, data, keys := startNode(t), t.TempDir(), t.TempDir()
	secret := filepath.Join(s.dir, "secret")
	enable := []string{"backup", "enable", "--to", data, "--keys-to", keys, "--new-secret"}
	o := s.runAs(t, "admin", enable...)
	assert.NotZero(t, o.code, "nobody has entered the printed secret: exit code: %+v", o)
	assert.Contains(t, o.stderr, "leave --new-secret out", "nobody has entered the printed secret")
	enable = append(enable, "--secret-file", secret)
	o = s.runAs(t, "admin", enable...)
	require.Zero(t, o.code, "exit code: %+v", o)
	o = s.runAs(t, "admin", enable...)
	assert.Equal(t, 3, o.code, "the only copy of the secret would be overwritten: exit code: %+v", o)
	assert.Contains(t, o.stderr, "already exists", "the only copy of the secret would be overwritten")
	s.runAs(t, "admin", "backup", "now").requireSuccess(t)
	gatehouse(t, "backup", "verify", "--from", data, "--keys-from", keys, "--secret-file", secret, "--scratch", t.TempDir(), "--json").requireSuccess(t)
}

// scrape asks the first target for its metrics with nothing but the files of 'monitoring setup'.
func scrape(t *testing.T, dir string) {
	t.Helper()
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		return b
	}
	var config struct {
		Rules []string `yaml:"rule_files"`
		Jobs  []struct {
			Authorization map[string]string
			TLS           map[string]string            `yaml:"tls_config"`
			Static        []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	require.NoError(t, yaml.Unmarshal(read("prometheus.yml"), &config))
	require.Contains(t, string(read(config.Rules[0])), "GatehouseBackupFailing")
	job, roots := config.Jobs[0], x509.NewCertPool()
	roots.AppendCertsFromPEM(read(job.TLS["ca_file"]))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+job.Static[0].Targets[0]+"/metrics", nil)
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(read(job.Authorization["credentials_file"]))))
	answer, err := transport.RoundTrip(r)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "answer.StatusCode: %+v", answer)
	answer.Body.Close()
}

func TestMonitoringSetup(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir := startNode(t), filepath.Join(t.TempDir(), "gatehouse")
	setUp := func() string {
		t.Helper()
		client := runJSON[struct{ Client string }](t, s, "admin", "monitoring", "setup", dir).Client
		scrape(t, dir)
		return client
	}
	first := setUp()
	again := setUp()
	assert.NotEmpty(t, first, "first")
	assert.Empty(t, again, "again")
	s.runAs(t, "admin", "client", "revoke", first).requireSuccess(t)
	setUp()

	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte("global: {}\n"), 0o644))
	if o := s.runAs(t, "admin", "monitoring", "setup", dir); o.code != 3 {
		t.Errorf("over the bank's own configuration: %+v", o)
	}
}
