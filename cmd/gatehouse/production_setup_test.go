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

	"go.yaml.in/yaml/v4"
)

func TestEnableABackupWithANewSecret(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, data, keys := startNode(t), t.TempDir(), t.TempDir()
	secret := filepath.Join(s.dir, "secret")
	enable := []string{"backup", "enable", "--to", data, "--keys-to", keys, "--new-secret"}
	if o := s.runAs(t, "admin", enable...); o.code == 0 || !strings.Contains(o.stderr, "leave --new-secret out") {
		t.Errorf("nobody has entered the printed secret: %+v", o)
	}
	enable = append(enable, "--secret-file", secret)
	if o := s.runAs(t, "admin", enable...); o.code != 0 {
		t.Fatalf("%+v", o)
	}
	if o := s.runAs(t, "admin", enable...); o.code != 3 || !strings.Contains(o.stderr, "already exists") {
		t.Errorf("the only copy of the secret would be overwritten: %+v", o)
	}
	s.runAs(t, "admin", "backup", "now").requireSuccess(t)
	gatehouse(t, "backup", "verify", "--from", data, "--keys-from", keys, "--secret-file", secret, "--scratch", t.TempDir(), "--json").requireSuccess(t)
}

// scrape asks the first target for its metrics with nothing but the files of 'monitoring setup'.
func scrape(t *testing.T, dir string) {
	t.Helper()
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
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
	if err := yaml.Unmarshal(read("prometheus.yml"), &config); err != nil || !strings.Contains(string(read(config.Rules[0])), "GatehouseBackupFailing") {
		t.Fatalf("%+v, %v", config, err)
	}
	job, roots := config.Jobs[0], x509.NewCertPool()
	roots.AppendCertsFromPEM(read(job.TLS["ca_file"]))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+job.Static[0].Targets[0]+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(read(job.Authorization["credentials_file"]))))
	answer, err := transport.RoundTrip(r)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%+v, %v", answer, err)
	}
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
	if again := setUp(); first == "" || again != "" {
		t.Errorf("the first run has created the client %q, and the second %q", first, again)
	}
	s.runAs(t, "admin", "client", "revoke", first).requireSuccess(t)
	setUp()

	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte("global: {}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if o := s.runAs(t, "admin", "monitoring", "setup", dir); o.code != 3 {
		t.Errorf("over the bank's own configuration: %+v", o)
	}
}
