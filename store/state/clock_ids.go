package state

import (
	"time"

	"gatehouse/store/command"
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
	t, err := loadOptional[command.Tenant](v, tenants, key(tenant))
	created = time.Unix(0, max(v.Time(), now.UnixNano()))
	if inID = SessionIDTime(t, created); created.Sub(now) > time.Minute { // the cluster's time stands still
		inID = inID.Add(time.Duration(v.Index()) * idStep)
	}
	return created, inID, err
}

// keepIDOrder puts each tenant's new ids above all that it has, and those of commands on their way.
func (r redater) keepIDOrder() error {
	return r.each(tenants, nil, nil, func(k []byte) error {
		t, err := load[command.Tenant](r, tenants, k)
		if err != nil {
			return err
		}
		floor := idTime(t, r.from) + int64(time.Duration(r.entry.Index)*idStep+time.Minute)
		t.IdFloors = append(t.IdFloors, &command.IDFloor{BeginsNs: r.to, FloorNs: floor})
		return r.store(tenants, k, t)
	})
}
