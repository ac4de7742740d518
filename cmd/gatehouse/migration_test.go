package main_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A bank moves from the earlier built-in pack to the current one, and finds its known faces at every step.
func TestModelMigration(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	builtin := enginetest.Packs(t)
	next, old := builtin[0].Name(), builtin[1].Name()
	s := startNode(t, "--models", old)
	s.createClient(t, "office", "operator", "reviewer", "compliance")
	s.createClient(t, "first", "platform_admin")
	s.createClient(t, "second", "platform_admin")
	says := func(code int, profile, command string, words ...string) {
		t.Helper()
		o := s.runAs(t, profile, strings.Fields(command)...)
		for _, w := range words {
			require.Equal(t, code, o.code, "%s: want exit code %d and %q: exit code: %+v", command, code, w, o)
			require.Contains(t, o.stdout+o.stderr, w, "%s: want exit code %d and %q", command, code, w)
		}
	}
	status := func() api.Models { return runJSON[api.Models](t, s, "admin", "models", "status") }
	verify := func(name string) sessionJSON {
		return s.verify(t, "office", "--subject-ref-file", s.secretFile(t, "reference", name+"\n"))
	}
	customer := verify("customer")
	entry := runJSON[struct{ ID string }](t, s, "office", "blocklist", "add", biden, "--reason-file", s.secretFile(t, "reason", "stolen\n")).ID
	findsBoth := func() {
		t.Helper()
		says(0, "office", "gallery search --purpose review "+obama2, customer.ID)
		says(0, "office", "gallery search --purpose review --list blocklist "+biden, entry)
	}
	promote := func() {
		t.Helper()
		says(0, "first", "models promote", "Tenant Bank", "PROPOSED")
		says(0, "second", "models promote", "Tenant Bank", "stage promoted")
	}
	says(0, "admin", "status", next)
	says(0, "admin", "models status", "models import "+next)

	says(4, "office", "models import "+next, "platform_admin")
	says(3, "admin", "models import nothing", "no built-in pack")
	says(3, "admin", "models import "+filepath.Join(s.dir, "missing.pack"), "cannot be opened")
	says(3, "admin", "models import "+biden, "not a model pack")
	for range 2 {
		says(0, "admin", "models import "+filepath.Join(filepath.Dir(biden), "..", "default.pack"), "stage imported", "SHA-256")
	}
	says(3, "admin", "models import "+biden, "there can only be two")
	says(2, "admin", "models retire", "NAME")
	says(0, "admin", "models retire "+status().Other.Name, "no migration is in progress", "active         "+old)
	says(2, "admin", "models import "+next+" --sha256 "+strings.Repeat("0", 64), "without --sha256")
	says(0, "admin", "models import "+next, "stage imported")
	findsBoth()
	testwait.For(t, "the recomputation", func() bool { m := status(); return m.Recomputation.Finished && m.Nodes[0].Packs[1].Loaded })
	says(0, "admin", "models status", "2 of 2 faces have both templates")

	says(0, "admin", "models shadow", "stage shadow")
	verify("customer")
	testwait.For(t, "the shadow's figures", func() bool { return status().Shadow != nil })
	says(0, "admin", "models canary --percent 10", "PROPOSED")
	says(3, "first", "models canary", "cannot be the second person")
	says(0, "admin", "models withdraw", "stage shadow")
	for range 2 {
		says(0, "first", "models canary --percent 10", "PROPOSED", "by first (", "does not count")
	}
	says(0, "second", "models canary", "stage canary on 10 %")
	says(0, "first", "models promote --dry-run", old+" -> "+next, "FMR", "nothing was changed")

	promote()
	findsBoth()
	twin := verify("another name")
	says(0, "office", "session get "+twin.ID, "on file as another customer")
	for range 2 {
		says(0, "admin", "models rollback --idempotency-key once", "stage imported", "active         "+old)
	}
	findsBoth()
	promote()

	says(3, "admin", "models retire "+next, "was not retired")
	says(0, "admin", "models retire "+old, "retired        "+old, "active         "+next)
	findsBoth()
	for _, action := range []string{"refuse", "import", "shadow", "propose", "withdraw", "canary", "activate", "rollback", "retire"} {
		says(0, "admin", "audit search --log system --action model."+action, "model."+action)
	}
}
