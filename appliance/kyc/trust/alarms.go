package trust

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// maxInAlarm limits the stale items of a tenant that an alarm names. An import from the PKD brings a CRL of each state.
const maxInAlarm = 10

// Alarms holds the details of this node's alarms about trust stores. An empty one is not raised.
type Alarms struct{ Stale, Unreadable string }

// Alarms loads each tenant's active version, so that a node reports a lost one before a verification needs it. That may
// wait for another node. Stale items of test tenants are ignored.
func (s *Service) Alarms(ctx context.Context) (Alarms, error) {
	tenants, err := state.Read(s.store.State, (*state.View).Tenants)
	if err != nil {
		return Alarms{}, err
	}
	var stale, unreadable []string
	now := s.store.Now()
	for _, t := range tenants {
		for _, v := range []*command.TrustVersion{t.Trust, t.StatusLists} {
			set, err := s.loadOrProbe(ctx, t, v, true)
			if err != nil && !errors.Is(err, keys.ErrLocked) { // which has an alarm of its own
				unreadable = append(unreadable, fmt.Sprintf("tenant %s: %v", t.Id, err))
			}
			if since := v.GetStaleNs(); t.Test != "" || since == 0 || since > now.UnixNano() {
				continue
			}
			names := v.StaleItem // the state knows only the oldest
			if err == nil {
				names = set.describeStale(now)
			}
			stale = append(stale, fmt.Sprintf("tenant %s: %s", t.Id, names))
		}
		if missing, err := s.missingStatusLists(ctx, t, rescanAfter); err == nil && len(missing) > 0 && t.Test == "" {
			stale = append(stale, fmt.Sprintf("tenant %s: open cases wait for the status lists %s", t.Id, joinFirst(missing, ", ")))
		}
	}
	return Alarms{strings.Join(stale, "; "), strings.Join(unreadable, "; ")}, ctx.Err()
}

func (s *Set) describeStale(now time.Time) string {
	var names []string
	for _, item := range s.Items {
		if s.isStale(&item, now) {
			names = append(names, item.ID+" since "+item.Expires.Format(time.DateOnly))
		}
	}
	return joinFirst(names, ", ")
}

// joinFirst joins as many names as a message can hold, and counts the others.
func joinFirst(names []string, separator string) string {
	if len(names) > maxInAlarm {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxInAlarm], separator), len(names)-maxInAlarm)
	}
	return strings.Join(names, separator)
}
