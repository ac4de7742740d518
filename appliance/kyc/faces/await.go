package faces

import (
	"context"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/store/state"
)

const (
	// loadGrace is how long after an import a next pack is expected to finish loading. It bounds the time for which a
	// pack that never loads can prevent blocking.
	loadGrace = time.Minute
	// maxLoadWait bounds the wait of one request.
	maxLoadWait = 10 * time.Second
	loadPoll    = 50 * time.Millisecond
)

// awaitNextPack waits while this node loads a pack that has just been imported. It returns a retryable problem after
// maxLoadWait, and nil once loadGrace has passed, whether or not the pack is loaded.
func awaitNextPack(ctx context.Context, models packs.Source, now func() time.Time) error {
	giveUp := time.After(maxLoadWait)
	for {
		set, err := models.Current()
		if err != nil {
			return err
		}
		row := set.Row
		age := now().Sub(time.Unix(0, row.ChangedNs)).Abs() // another node's clock may be ahead
		if row.Other == nil || set.Other != nil || row.Other.Model == row.Active.Model || row.Stage == state.StagePromoted || age >= loadGrace {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-giveUp:
			p := problem.New(problem.Unavailable, "the face was not added, because this node is still loading the model pack %s", row.Other.Name).
				WithAdvice("try again: a minute after the import, faces are added even without that pack")
			p.After = time.Second
			return p
		case <-time.After(loadPoll):
		}
	}
}
