package state

import (
	"math"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// longestCollection is twice the time for which a link, a request for staff or a reviewer's request keeps a session open.
const longestCollection = 48 * time.Hour

// HasDeclined reports whether the customer of an open session has refused their consent, and has not given it since.
func HasDeclined(s *command.Session) bool {
	return isCollecting(s) && AwaitsConsent(s) && s.Ticket.DeclinedNs != 0
}

// AwaitsPicture reports whether a reviewer has asked for a new picture, and the session has not been submitted since.
func AwaitsPicture(s *command.Session) bool { return AwaitsRetake(s) && isCollecting(s) }

// IsWaiting reports whether a session will expire unless staff turn to its customer.
func IsWaiting(s *command.Session) bool { return AwaitsStaff(s) || HasDeclined(s) || AwaitsPicture(s) }

// trackWaiting keeps the table Waiting in step with a session.
func (a *applier) trackWaiting(s *command.Session) {
	if !hasSafeDefaults(a) {
		return
	}

	k := table.Key(s.Tenant, s.Id)
	switch isListed := a.Get(table.Waiting, k) != nil; {
	case IsWaiting(s) && !isListed:
		a.Put(table.Waiting, k, nil)
	case !IsWaiting(s) && isListed:
		a.Del(table.Waiting, k)
	}
}

// indexWaiting lists the sessions that began to wait under a version without the table Waiting.
func (a *applier) indexWaiting() {
	for _, s := range waitingByDeadline(a, a.MonotonicTime()) {
		a.trackWaiting(s)
	}
}

// waitingByDeadline finds the waiting sessions of all tenants among the deadlines that are near.
func waitingByDeadline(r db.Scanner, nowNs int64) (all []*command.Session) {
	horizon := table.Uint64Key(uint64(nowNs + int64(longestCollection)))
	r.Scan(table.Deadlines, nil, nil, func(k, _ []byte) bool {
		if len(k) < 8 || string(k[:8]) > horizon {
			return false
		}
		parts := table.SplitKey(k[8:], 3)
		if parts[0] != deadlineExpire {
			return true
		}

		s, err := db.Load[command.Session](r, table.Sessions, table.Key(parts[1], parts[2]))
		if err == nil && IsWaiting(s) { // the deadline's own task reports a damaged row
			all = append(all, s)
		}
		return true
	})
	return all
}

// WaitingSessions is like SessionsInRange, but reads only the sessions for which IsWaiting is true.
func (v *View) WaitingSessions(tenant string, r SessionRange, limit int) (all []*command.Session, err error) {
	if !hasSafeDefaults(v) {
		return v.waitingWithoutIndex(tenant, r, limit), nil
	}

	v.scanRange(table.Waiting, table.TenantPrefix(tenant), r, func(id string, _ []byte) bool {
		var s *command.Session
		if s, err = v.Session(tenant, id); err != nil {
			err = db.CorruptRowError(table.Waiting, table.Key(tenant, id), err)
			return false
		}
		all = append(all, s)
		return len(all) < limit
	})
	return all, err
}

// WaitingCases returns the cases of a queue that wait for a picture, and whose sessions follow the one with the id after.
func (v *View) WaitingCases(tenant, queueName, after string) (all []*command.Case, _ error) {
	sessions, err := v.WaitingSessions(tenant, SessionRange{From: after + "\x00"}, math.MaxInt)
	if err != nil {
		return nil, err
	}

	for _, s := range sessions {
		if !AwaitsPicture(s) {
			continue
		}
		c, err := v.Case(tenant, s.Id)
		if err != nil {
			return nil, db.CorruptRowError(table.Cases, table.Key(tenant, s.Id), err)
		}
		if c.Desk == queueName {
			all = append(all, c)
		}
	}
	return all, nil
}

// waitingWithoutIndex serves a cluster whose upgrade is not finalised.
func (v *View) waitingWithoutIndex(tenant string, r SessionRange, limit int) []*command.Session {
	all := slices.DeleteFunc(waitingByDeadline(v, v.Time()), func(s *command.Session) bool { return s.Tenant != tenant || !r.Contains(s.Id) })
	slices.SortFunc(all, func(a, b *command.Session) int { return strings.Compare(a.Id, b.Id) })
	if r.Newest {
		slices.Reverse(all)
	}
	return all[:min(len(all), limit)]
}

func (c *checker) checkWaiting() error {
	return c.EachRow(table.Waiting, nil, func(k, _ []byte) error {
		s := rule.LoadOrNil[command.Session](c, table.Sessions, table.SplitKey(k, 2)...)
		return c.Expect(s != nil && IsWaiting(s), "session", table.DescribeRow(table.Waiting, k), "the session does not wait for staff")
	})
}
