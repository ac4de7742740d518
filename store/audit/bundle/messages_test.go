package bundle_test

import (
	"archive/zip"
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
)

func TestPackedBundle(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 5, 5)
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	member, err := z.Create("q3.ekab")
	if err == nil {
		_, err = member.Write(write(t, w.export(t, 0, 5)))
	}
	require.NoError(t, err)
	require.NoError(t, z.Close())
	v := newAuditor(t, w).given(t, b.Bytes(), bundle.CodeManifest, "packed with zip: unpack it first")
	assert.NotContains(t, v.Finding.Meaning, "damaged")
}

// The state file of an earlier epoch is the right one, and the gap in that epoch is told until it is closed.
func TestNewEpochWithTheRightState(t *testing.T) {
	t.Parallel()
	first := newWorld(t).grow(t, 20, 10, 20)
	second := recovered(t, first, 2, 20)
	a := newAuditor(t, first, second)
	a.given(t, write(t, first.export(t, 0, 10)), 0, "the wrong state file")
	for _, part := range [][2]int64{{0, 5}, {5, 9}} {
		v := a.given(t, write(t, second.export(t, part[0], part[1])), 0, "you have verified 10 of them")
		if len(v.Notes) != 1 || v.Unverified != 10 {
			t.Errorf("%d unverified: %q", v.Unverified, v.Notes)
		}
	}
}

func TestStateOfAnotherTenant(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 20, 10, 20)
	a := newAuditor(t, w)
	a.given(t, write(t, w.export(t, 0, 20)), 0, "")
	other := newWorld(t)
	other.log = newMemLog(t, "clu_a/ten_c/e1")
	other.grow(t, 5, 5)
	a.policy = newAuditor(t, other).policy
	a.given(t, write(t, other.export(t, 0, 5)), bundle.CodeStart, "is that of clu_a/ten_b/e1, but this bundle is of clu_a/ten_c/e1: keep one state file")
}

func TestSpacesAroundANonce(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 9)
	l := event(tenantLog, 9)
	l.Action, l.Data = audit.AuditChallenge, map[string]any{"nonce": "nonce-1234"}
	w.log.add(t, encode(t, l))
	w.anchor(t)
	e := w.export(t, 0, 10)
	e.Nonce, e.Challenge = "nonce-1234", 9
	for nonce, code := range map[string]int{"nonce-1234 ": 0, "\u00a0nonce-1234\t": 0, "nonce- 1234": bundle.CodeStale} {
		newAuditor(t, w).given(t, write(t, e), code, "", func(o *bundle.Options) { o.Nonce = nonce })
	}
}

func TestLinkedSubjectsOfAnErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	l := event(tenantLog, 0)
	l.Action, l.SubjectRef, l.Data = audit.SubjectEraseRestrict, "sub_1", map[string]any{"linked": "2", "linked_subjects": "sub_2 sub_3"}
	w.log.add(t, encode(t, l))
	w.anchor(t)
	v := newAuditor(t, w).given(t, write(t, w.export(t, 0, 1)), 0, "")
	all := v.LinkedErasures
	assert.EqualValues(t, 1, v.Erasures, "Erasures")
	assert.EqualValues(t, 2, v.LinkedSubjects, "LinkedSubjects")
	require.Len(t, all, 1, "LinkedErasures")
	assert.Equal(t, "sub_1", all[0].Subject, "LinkedErasures[0].Subject")
	assert.Equal(t, []string{"sub_2", "sub_3"}, all[0].Linked, "LinkedErasures[0].Linked")
}
