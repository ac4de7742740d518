package main_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// This follows docs/integrate/guide.md: a test tenant, its specimens, and every outcome. Delayed outcomes are
// covered by the API's tests, which have a fake clock.
func TestEveryOutcomeOfATestTenant(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	o := s.runAs(t, "admin", "tenant", "create", "--organisation", "Developers", "--test", "--out", s.profile("tests"))
	require.Zero(t, o.code, "exit code: %+v", o)
	o = s.runAs(t, "tests", "client", "create", "--name", "app", "--role", "operator", "--out", s.profile("app"))
	require.Zero(t, o.code, "exit code: %+v", o)
	dir := filepath.Join(s.dir, "specimens")
	made := decodeOne[struct {
		Outcomes []struct{ Name, For, File string }
	}](t, gatehouse(t, "specimen", "test", "--out", dir, "--json").stdout)
	require.GreaterOrEqual(t, len(made.Outcomes), 30, "length of made.Outcomes")
	for _, o := range made.Outcomes {
		document, selfie, slot := filepath.Join(dir, "approved.jpg"), o.File, "selfie"
		if o.For == "the document" {
			document, selfie, slot = o.File, document, "document_front"
		}
		want := map[string]string{"approved": "approved", "rejected": "rejected", "document.expired": "rejected", "failed": "failed",
			"review": "review", "review.approved": "review", "review.rejected": "review",
			"document.print": "review", "document.unconfirmed": "review", "document.specimen": "review",
			"document.no_mrz": "review", "document.unknown_layout": "review", "document.unsupported_script": "review",
			"document.under_age": "review", "subject.name_mismatch": "review",
			"screening.hit": "review", "duplicate.face": "review", "blocklist.face": "review"}[o.Name]
		if strings.HasSuffix(o.Name, "_missing") {
			slot = "document_back"
		}
		if o.Name == "slow" {
			continue
		}
		got := s.runAs(t, "app", slices.Concat([]string{"session", "verify", "--document", document, "--selfie", selfie, "--wait", "30s",
			"--json"}, consentFlags)...)
		session := decodeOne[struct {
			State   string
			Test    bool
			Retakes []struct{ Slot, Code string }
		}](t, strings.SplitAfterN(got.stdout, "\n}\n", 2)[0])
		switch {
		case !session.Test:
			t.Errorf("%s does not say that it is a test: %s", o.Name, got.stdout)
		case want != "" && (session.State != want || got.code != 0):
			t.Errorf("%s: %+v, exit code %d", o.Name, session, got.code)
		case want == "" && (session.State != "collecting" || len(session.Retakes) != 1 || session.Retakes[0].Slot != slot ||
			session.Retakes[0].Code != o.Name || got.code == 0):
			t.Errorf("%s in %s: %+v, exit code %d", o.Name, slot, session, got.code)
		}
	}
	s.stop(t)
}
