package state

import (
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// The order of session ids decides which face and identity are on file. So the time in a new id never goes back or stands
// still, even if the cluster's does. After a reset, it creeps on from where it was, until the true time catches up.

const (
	// idSlowdown is how much slower it runs meanwhile. Sessions a millisecond apart still differ by idStep.
	idSlowdown = 1024
	// idStep is the smallest difference in time that an id shows.
	idStep = 256 * time.Nanosecond
)

func idTime(t *command.Tenant, created int64) int64 {
	at := created
	for _, f := range t.GetIdFloors() {
		if created >= f.BeginsNs {
			at = max(at, f.FloorNs+(created-f.BeginsNs)/idSlowdown)
		}
	}
	return at
}

// SessionIDTime returns the time in the id of a session that a tenant created at a time.
func SessionIDTime(t *command.Tenant, created time.Time) time.Time {
	if len(t.GetIdFloors()) == 0 || created.Year() < 1970 || created.Year() > 2261 { // the last year that fits into int64 nanoseconds
		return created
	}
	return time.Unix(0, idTime(t, created.UnixNano()))
}

// NewSessionTimes returns the time of a tenant's new session and that of its id, given the node's time.
func (v *View) NewSessionTimes(tenant string, now time.Time) (created, inID time.Time, err error) {
	t, err := db.LoadOptional[command.Tenant](v, table.Tenants, table.Key(tenant))
	created = time.Unix(0, max(v.Time(), now.UnixNano()))
	if inID = SessionIDTime(t, created); created.Sub(now) > time.Minute { // the cluster's time stands still
		inID = inID.Add(time.Duration(v.Index()) * idStep)
	}
	return created, inID, err
}

// keepIDOrder puts each tenant's new ids above all that it has, and those of commands on their way.
func (r redater) keepIDOrder() error {
	return r.each(table.Tenants, nil, nil, func(k []byte) error {
		t, err := db.Load[command.Tenant](r, table.Tenants, k)
		if err != nil {
			return err
		}
		floor := idTime(t, r.from) + int64(time.Duration(r.Index)*idStep+time.Minute)
		t.IdFloors = append(t.IdFloors, &command.IDFloor{BeginsNs: r.to, FloorNs: floor})
		return r.Store(table.Tenants, k, t)
	})
}
