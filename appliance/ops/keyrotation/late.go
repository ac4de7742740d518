package keyrotation

import (
	"errors"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// erasureDeadline is the promised time within which an erasure becomes final.
const erasureDeadline = 24 * time.Hour

// OverdueErasure describes what blocks the oldest erasure if it is not final after erasureDeadline. It
// returns "" if no erasure is overdue.
func (d *Distributor) OverdueErasure(now time.Time) (why string, err error) {
	err = d.State.View(func(v *state.View) error {
		entry, since, err := v.OldestPendingErasure()
		if errors.Is(err, state.ErrNotFound) || err == nil && now.Sub(time.Unix(0, since)) <= erasureDeadline {
			return nil
		}
		if err != nil {
			return err
		}
		why = "somebody was erased at " + time.Unix(0, since).UTC().Format(time.RFC3339) + ", and "
		r, err := v.RotationForErasure(entry)
		if errors.Is(err, state.ErrNotFound) || err == nil && r.EndedNs == 0 {
			why += "the keys are not destroyed yet"
			return nil
		}
		if err != nil {
			return err
		}
		members, err := v.Members()
		var left []string
		for _, m := range members {
			if m.RemovedNs == 0 && !slices.ContainsFunc(r.Wiped, func(w *command.Wiped) bool { return w.Node == m.Id }) {
				left = append(left, m.Id)
			}
		}
		why += "these nodes have not wiped the erased data yet: " + strings.Join(left, ", ")
		return err
	})
	return why, err
}
