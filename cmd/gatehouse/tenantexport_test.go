package main_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
)

// This follows docs/operations/tenants.md#export-or-move-a-tenant. The node's own tenant stands for both source and target of the erasures.
func TestExportATenant(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	want := func(o commandResult, code int, text string) string {
		t.Helper()
		require.Equal(t, code, o.code, "want exit code %d and %q: exit code: %+v", code, text, o)
		require.Contains(t, o.stdout+o.stderr, text, "want exit code %d and %q", code, text)
		return o.stdout
	}
	s.createClient(t, "anna", "platform_admin")
	s.createClient(t, "ben", "platform_admin")
	s.createClient(t, "branch", "operator")
	s.createClient(t, "office", "compliance")
	tenant := runJSON[api.Tenants](t, s, "anna", "tenant", "list").Tenants[0].Id
	first := s.verify(t, "branch", "--subject-ref-file", s.secretFile(t, "reference", reference))
	second := s.verify(t, "branch", "--subject-ref-file", s.secretFile(t, "reference", "2."+reference))
	taken := runJSON[struct{ ID string }](t, s, "office", "case", "next")
	note := s.secretFile(t, "note", reviewerNote)
	want(s.runAs(t, "office", "case", "decide", taken.ID, "--outcome", "approved", "--reason", "other_on_file", "--note-file", note), 0, "")
	want(s.runAs(t, "office", "hold", "set", second.Subject, "--reason-file", s.secretFile(t, "hold", "court order 17")), 0, "")
	want(s.runAs(t, "office", "blocklist", "add", biden, "--reason-file", s.secretFile(t, "why", "known fraudster")), 0, "")
	want(s.runAs(t, "office", "lists", "import", s.secretFile(t, "watch.csv", "id,type,name\nw-1,organisation,Utopia Trading\n")), 0, "")
	want(s.runAs(t, "admin", "user", "invite", "--role", "reviewer", "--name", "Ada"), 0, "")

	key, file, dir := filepath.Join(s.dir, "receiver.key"), filepath.Join(s.dir, "bank.tar.age"), filepath.Join(s.dir, "bank")
	want(gatehouse(t, "tenant", "keygen", "--out", key), 0, "age1")
	want(s.runAs(t, "anna", "tenant", "export", tenant, "--out", file), 3, "no export is approved")
	want(s.runAs(t, "anna", "tenant", "export", tenant, "--to", key), 3, "is a secret key")
	want(s.runAs(t, "office", "tenant", "export", tenant, "--to", key+".pub"), 4, "")
	request := regexp.MustCompile(`req_\w+`).FindString(want(s.runAs(t, "anna", "tenant", "export", tenant, "--to", key+".pub"), 0, "model pack"))
	o := s.runAs(t, "anna", "tenant", "export", tenant, "--out", file)
	require.NotZero(t, o.code, "exit code: %+v", o)
	require.Contains(t, o.stderr, "not approved yet")
	want(s.runAs(t, "ben", "tenant", "approve", tenant, request), 0, "approved by")
	stored := runJSON[struct{ SHA256 string }](t, s, "anna", "tenant", "export", tenant, "--out", file)
	want(s.runAs(t, "anna", "tenant", "export", tenant), 0, stored.SHA256)
	want(s.runAs(t, "anna", "tenant", "export", tenant, "--out", file, "--force"), 3, "no export is approved")

	signer := regexp.MustCompile(`clu_\S+`).FindString(want(s.runAs(t, "office", "audit", "key"), 0, tenant))
	want(gatehouse(t, "tenant", "inspect", file, "--identity", key, "--signed-by", signer), 0, "complete and intact")
	want(gatehouse(t, "tenant", "inspect", file, "--identity", key, "--signed-by", "other"), 2, "not a key")
	whole, err := os.ReadFile(file)
	require.NoError(t, err)
	want(gatehouse(t, "tenant", "inspect", s.secretFile(t, "cut", string(whole[:len(whole)/2])), "--identity", key), 3, "cut off")
	want(gatehouse(t, "tenant", "unpack", file, "--identity", key, "--out", dir), 0, "2 sessions")
	checkUnpacked(t, dir, map[string]string{
		"subjects/" + first.Subject + "/subject.json":                   reference,
		"subjects/" + first.Subject + "/" + first.ID + "/result.json":   `"document"`,
		"subjects/" + first.Subject + "/" + first.ID + "/template.json": `"vector"`,
		"subjects/" + first.Subject + "/" + first.ID + "/selfie.jpeg":   "\xff\xd8\xff",
		"subjects/" + second.Subject + "/" + second.ID + "/case.json":   reviewerNote,
		"subjects/" + second.Subject + "/holds.jsonl":                   "court order 17",
		"subjects/*/blocklist-entry.json":                               "known fraudster",
		"subjects/*/selfie.jpeg":                                        "\xff\xd8\xff", // of the blocklist entry
		"lists/watch/*/1-watch.csv":                                     "Utopia Trading",
		"settings/users.jsonl":                                          "reviewer",
		"audit/*/events.jsonl":                                          "tenant.request.approve",
		"audit/*/personal-values.jsonl":                                 reviewerNote,
	})

	want(s.runAs(t, "office", "subject", "erase", first.Subject, "--reason", "subject_request", "--yes"), 0, "")
	want(s.runAs(t, "office", "subject", "certificate", first.Subject), 0, request)
	list := want(s.runAs(t, "anna", "tenant", "erasures", tenant), 0, "# subjects 1\n"+first.Subject+"\n")
	apply := func(list string) commandResult {
		return s.runAs(t, "office", "tenant", "apply-erasures", s.secretFile(t, "erased.txt", list), "--reason", "subject_request", "--yes")
	}
	const unknown = "06c2t0e6o1qk5f3b2a1s9d8f7g"
	want(apply(strings.Replace(list, tenant, "ten_"+unknown, 1)), 3, "use a credential of that tenant")
	list += second.Subject + "\nsub_" + unknown + "\n"
	want(apply(list), 3, "0 erased, 1 already erased, 1 on hold, 1 unknown")
	want(s.runAs(t, "office", "hold", "lift", second.Subject), 0, "")
	want(apply(list), 0, "1 erased, 1 already erased, 0 on hold, 1 unknown")
	s.stop(t)
}

// checkUnpacked checks that a file that matches each pattern has the text, and that nobody else may read any file.
func checkUnpacked(t *testing.T, dir string, texts map[string]string) {
	t.Helper()
	for pattern, text := range texts {
		names, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil || len(names) != 1 {
			t.Errorf("%s matches %v, %v; want one file", pattern, names, err)
			continue
		}
		if b, err := os.ReadFile(names[0]); !bytes.Contains(b, []byte(text)) {
			t.Errorf("%s lacks %q: %.300q, %v", pattern, text, b, err)
		}
	}
	err := filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
		return err
	})
	assert.NoError(t, err)
}
