package auditor_test

import (
	"bytes"
	"html"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// An auditor follows a log into its next epoch. The report repeats every note of the verdict.
func TestAfterARecovery(t *testing.T) {
	read := func(name string) []byte {
		b, err := os.ReadFile("../../../../store/audit/bundle/testdata/recovered/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	state := &trust.AuditorState{}
	verify := func(name, policy string, loss int64) *auditor.Outcome {
		p, err := trust.ParsePolicy(read(policy))
		if err != nil {
			t.Fatal(err)
		}
		o := auditor.Options{Options: bundle.Options{Policy: p, State: state, AcceptLoss: loss, Now: time.Now()}, Report: true}
		out, err := auditor.Verify(t.Context(), bytes.NewReader(read(name)), o)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	out := verify("seen.ekab", "policy", 0)
	require.True(t, out.Good, "verify.Good: %v", out.Finding)
	if out := verify("next.ekab", "policy", 0); out.Code != bundle.CodeUnknownKey || !strings.Contains(out.Next, "a later epoch") {
		t.Errorf("with the earlier policy: code %d, %s", out.Code, out.Next)
	}
	out = verify("next.ekab", "policy-after", 0)
	if out.Code != bundle.CodeLoss {
		t.Fatalf("code %d: %q", out.Code, out.Notes)
	}
	out = verify("next.ekab", "policy-after", out.Loss.Seen-out.Loss.Kept)
	page := html.UnescapeString(string(out.Report))
	for _, want := range append(out.Notes, "you accepted a loss", "The auditor has accepted this loss") {
		if !strings.Contains(page, want) {
			t.Errorf("the report does not say %q", want)
		}
	}
}
