package faces

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// slowPacks is a node whose other pack is loaded from a given time on.
type slowPacks struct {
	row      *command.Models
	loadedAt time.Time
}

func (s slowPacks) Current() (*packs.Set, error) {
	set := &packs.Set{Row: s.row}
	if !time.Now().Before(s.loadedAt) {
		set.Other = &packs.Pack{Ref: s.row.Other}
	}
	return set, nil
}

func TestBlockingWaitsForTheNextPack(t *testing.T) {
	const never = 24 * time.Hour
	for name, c := range map[string]struct {
		stage, model    string
		age, load, wait time.Duration
		refused         bool
	}{
		"loads soon":           {state.StageImported, "new", time.Second, 2 * time.Second, 2 * time.Second, false},
		"loads slowly":         {state.StageImported, "new", time.Second, never, maxLoadWait, true},
		"the grace ends":       {state.StageShadow, "new", loadGrace - time.Second, never, time.Second, false},
		"never loaded":         {state.StageImported, "new", time.Hour, never, 0, false},
		"a clock is far ahead": {state.StageImported, "new", -time.Hour, never, 0, false},
		"the same templates":   {state.StageImported, "old", 0, never, 0, false},
		"the previous pack":    {state.StagePromoted, "older", 0, never, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			row := &command.Models{Active: &command.ModelPack{Model: "old"}, Other: &command.ModelPack{Model: c.model}, Stage: c.stage,
				ChangedNs: start.Add(-c.age).UnixNano()}
			err := awaitNextPack(t.Context(), slowPacks{row, start.Add(c.load)}, time.Now)
			var p *problem.Problem
			if (err != nil) != c.refused || c.refused && (!errors.As(err, &p) || p.After == 0) || time.Since(start) != c.wait {
				t.Errorf("%s: %v after %v", name, err, time.Since(start))
			}
		})
	}
}
