package auditlog_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
)

// An auditor can follow the log across epochs without missing a surviving event, even one that no anchor
// covered when the log was closed.
func TestBundlesOfClosedEpochs(t *testing.T) {
	w := found(t, t.TempDir())
	l := w.service(t)
	memory := &trust.AuditorState{}
	given := func(log string, from int64) *bundle.Verdict {
		t.Helper()
		p, err := l.Export(t.Context(), reader(), log, auditlog.Range{From: &from}, nil)
		must(t, err)
		var b bytes.Buffer
		must(t, p.Write(t.Context(), &b))
		text, err := l.TrustPolicy(t.Context(), bank)
		must(t, err)
		policy, err := trust.ParsePolicy([]byte(text))
		must(t, err)
		v, err := bundle.Verify(t.Context(), &b, bundle.Options{Policy: policy, State: memory, Now: time.Now()})
		must(t, err)
		if !v.Good {
			t.Fatalf("%s from %d: %+v", log, from, v.Finding)
		}
		must(t, v.UpdateState(memory, time.Now()))
		return v
	}
	must(t, w.some(bank, 30))
	seen := given(bank, 0)
	must(t, w.some(bank, 7)) // no anchor covers them
	end := w.size(t, bank)
	epoch := func(n uint64) {
		w.do(t, "", command.Type_START_EPOCH, &command.StartEpoch{Epoch: n, Reason: "quorum_lost"}, event(audit.ClusterRecover, "cluster", "clu_a"))
	}
	epoch(2)
	must(t, w.some(bank, 3))

	name, err := l.LogNameInEpoch(bank, 1)
	must(t, err)
	var p *problem.Problem
	beyond := end + 1
	for log, want := range map[string]string{bank: "the log began epoch 2", name: "epoch 1 was closed"} {
		if _, err := l.Export(t.Context(), reader(), log, auditlog.Range{From: &beyond}, nil); !errors.As(err, &p) || !strings.Contains(p.Advice(), want) {
			t.Errorf("a range beyond the end of %s: %v", log, err)
		}
	}
	if _, err := l.Export(t.Context(), reader(), name, auditlog.Range{From: &seen.To}, nil); !errors.As(err, &p) || p.Kind != problem.Unavailable {
		t.Errorf("a log whose end is not anchored: %v", err)
	}
	w.do(t, "", command.Type_FINALISE, &command.Finalise{Version: 4}, event(audit.ClusterFinalise, "cluster", "clu_a"))
	if _, err := l.Export(t.Context(), reader(), name, auditlog.Range{Nonce: "nonce-1234"}, nil); !errors.As(err, &p) || p.Kind != problem.BadValue {
		t.Errorf("a nonce in a closed log: %v", err)
	}
	must(t, l.RotateSigningKey(t.Context(), access.Caller{Tenant: bank}, nil))
	must(t, l.RetireSigningKey(t.Context(), access.Caller{Tenant: bank}, true, nil))
	v := given(name, seen.To)
	assert.Equal(t, end, v.To, "To")
	assert.True(t, v.Closed, "Closed")
	present := given(bank, 0)
	must(t, w.some(bank, 3))
	given(bank, present.To)
	epoch(3)
	must(t, w.some(bank, 3))
	second, err := l.LogNameInEpoch(bank, 2)
	must(t, err)
	given(second, w.last(t, memory, second))
	given(bank, 0)

	// A new auditor can start at any epoch.
	for _, all := range [][]string{{bank, second, name}, {audit.System, "system/e2", "system/e1"}} {
		memory = &trust.AuditorState{}
		for _, log := range all {
			given(log, 0)
		}
	}
}

// last returns the last log size that an auditor has verified.
func (w *world) last(t *testing.T, m *trust.AuditorState, log string) int64 {
	t.Helper()
	h, err := w.s.Log(log).Head()
	must(t, err)
	last, _ := m.LastHead(h.Origin)
	return last.Size
}
