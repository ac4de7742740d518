package bundle_test

import (
	"strings"
	"testing"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"

	"github.com/stretchr/testify/assert"
)

func TestAResetExplainsOnlyATimeThatWasAhead(t *testing.T) {
	t.Parallel()
	const year, reset = 365 * 24 * time.Hour, 8
	for name, c := range map[string]struct {
		wrong    map[int64]time.Duration
		from, to int64
		finding  int64
		note     string
	}{
		"ahead":              {wrong: map[int64]time.Duration{3: year}, to: 12, note: "from record 3 on"},
		"begins while ahead": {wrong: map[int64]time.Duration{3: year}, from: 5, to: 12, note: "from record 5 on"},
		"begins later":       {wrong: map[int64]time.Duration{3: year}, from: 9, to: 12},
		"ends too early":     {wrong: map[int64]time.Duration{3: year}, to: reset, finding: 3},
		"backdated before":   {wrong: map[int64]time.Duration{2: -time.Hour, 3: year}, to: 12, finding: 2},
		"ahead again":        {wrong: map[int64]time.Duration{3: year, 10: year}, to: 12, finding: 10},
	} {
		t.Run(name, func(t *testing.T) {
			w, mono := newWorld(t), audit.Time(0)
			for seq := range int64(12) {
				l := event(tenantLog, seq)
				if l.TS += audit.Time(c.wrong[seq]); seq == reset {
					l.Action = audit.TimeReset
				}
				mono = audit.NextMono(mono, l.Action, l.TS)
				l.TSMono = mono
				w.log.add(t, encode(t, l))
				w.anchor(t)
			}
			b, o := write(t, w.export(t, c.from, c.to)), w.options()
			if o.FirstUse = true; c.finding != 0 {
				wants(t, b, o, bundle.CodeTime, c.finding)
				return
			}
			assert.Contains(t, strings.Join(good(t, b, o).Notes, "\n"), c.note, "notes for the auditor")
		})
	}
}
