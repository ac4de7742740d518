package bundle_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/audit/bundle"
)

// Events with actions from a later release verify like any others.
func TestActionsOfALaterRelease(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 3)
	l := encode(t, event(tenantLog, 3))
	w.log.add(t, bytes.Replace(l, []byte(`"action":"session.create"`), []byte(`"action":"session.foresee"`), 1))
	w.grow(t, 6, 6)
	b := write(t, w.export(t, 0, 6))
	const file = "testdata/newer.ekab"
	if *update {
		if err := os.WriteFile(file, b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if had, err := os.ReadFile(file); err != nil || !bytes.Equal(had, b) {
		t.Errorf("%s is written otherwise: %v", file, err)
	}
	v := good(t, b, w.options())
	assert.EqualValues(t, 1, v.Unknown, "Unknown")
	assert.Contains(t, strings.Join(v.Notes, "\n"), "session.foresee, event 3")
	// A malformed action is still refused.
	for _, action := range []string{"session", "session.", "Session.foresee", "session.foresee2", "session foresee", strings.Repeat("a.", 64) + "a"} {
		bad := edit(t, b, only("entries/000000000000.jsonl", replace("session.foresee", action)), w.log)
		wants(t, bad, w.options(), bundle.CodeAltered, -1)
	}
}
