package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
	"gatehouse/store/testtier"
)

// startExampleRegistry runs the manual's service until the test ends, and returns its address.
func startExampleRegistry(t *testing.T, secret, people string) string {
	service := exec.CommandContext(t.Context(), "python3", "../../docs/integrate/examples/connector.py.txt", "127.0.0.1", "0")
	service.Env = append(os.Environ(), "CONNECTOR_SECRET="+secret, "REGISTRY="+people, "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))
	out, err := service.StdoutPipe()
	require.NoError(t, err, "opening the service's output")
	require.NoError(t, service.Start(), "starting the service")
	t.Cleanup(func() { _ = service.Wait() }) // it is killed
	var port int
	_, err = fmt.Fscanf(out, "listening on port %d", &port)
	require.NoError(t, err, "reading the service's port")
	return fmt.Sprintf("http://127.0.0.1:%d/", port)
}

func TestExampleRegistryApprovesNationalCards(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir := startNode(t, "--webhook-allow", "127.0.0.1/32"), t.TempDir()
	s.createClient(t, "branch", "operator", "reviewer")
	people, settings, card := filepath.Join(dir, "people.csv"), filepath.Join(dir, "bank.yaml"), filepath.Join(dir, "card.jpg")
	secret := runJSON[struct{ Secret string }](t, s, "admin", "connector", "secret", "civil").Secret
	require.NoError(t, os.WriteFile(settings, fmt.Appendf(nil, `format: 1
connectors: [{name: civil, url: '%s', timeout_seconds: 30, send: [issuer, personal_number, surname, given_names, birth_date, selfie]}]
proofs: [{by: registry, connector: civil, type: identity_card, issuers: [IDN, NGA]}]
`, startExampleRegistry(t, secret, people)), 0o600), "writing the settings")
	s.createClient(t, "second", "tenant_admin")
	proposed := s.runAs(t, "admin", "settings", "activate", settings, "--json")
	s.runAs(t, "second", "approvals", "approve", decodeOne[struct{ Error struct{ Proposal string } }](t, proposed.stdout).Error.Proposal).requireSuccess(t)

	reference := filepath.Join(dir, "reference")
	require.NoError(t, os.WriteFile(reference, []byte("K-1"), 0o600), "writing the reference")
	for _, c := range []struct{ design, issuer, registered, state, says string }{
		{"ktp", "IDN", obama, "approved", "proof: registry"},
		{"nin-slip", "NGA", obama, "approved", "proof: registry"},
		{"ktp", "IDN", biden, "review", "does not match the registry's portrait"},
	} {
		drawn := mustRun(t, "specimen", "--type", c.design, "--seed", "7", "--portrait", obama, "--out", card, "--json")
		f := decodeOne[struct{ Fields mrz.Fields }](t, drawn).Fields
		portrait, err := filepath.Abs(c.registered)
		require.NoError(t, err, "finding the portrait")
		rows := fmt.Appendf(nil, "issuer,number,name,birth_date,portrait\n%s,%s,%s %s,%s,%s\n",
			c.issuer, f.Number, f.GivenNames, f.Surname, f.Birth.ISO, portrait)
		require.NoError(t, os.WriteFile(people, rows, 0o600), "writing the registry")

		args := append([]string{"session", "verify", "--document", card, "--selfie", obama2, "--subject-ref-file", reference, "--json"}, consentFlags...)
		got := s.waitForDecision(t, "branch", decodeOne[sessionJSON](t, s.runAs(t, "branch", args...).stdout))
		assert.Equal(t, c.state, got.State, "state of %+v", c)
		assert.Contains(t, s.runAs(t, "branch", "session", "get", got.ID).stdout, c.says, "decision of %+v", c)
		result := runJSON[struct{ Proof string }](t, s, "branch", "session", "result", got.ID, "--purpose", "review")
		assert.Equal(t, c.state == "approved", result.Proof == "registry", "the result of %+v names the proof", c)
		require.NoError(t, os.Remove(card), "removing the card")
	}
}
