package state

import (
	"errors"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceUsage is the version from which tenant usage is counted.
const sinceUsage = 4

// MaxReserved is the percentage of workers that all tenants together can reserve. The rest keeps the other
// tenants running.
const MaxReserved = 80

func (a *applier) setQuota(p *command.SetQuota) error {
	q := p.Quota
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if q.GetTenant() != a.Tenant {
		return rule.Refuse(Malformed)
	}
	if q.Reserved > 0 {
		others, err := reservedPercent(a, a.Tenant)
		if err != nil {
			return err
		}
		if q.Reserved > MaxReserved-min(others, MaxReserved) {
			return rule.Refuse(OverReserved)
		}
	}
	a.Answer.Id = a.Tenant
	if q.PerMinute == 0 && q.Bytes == 0 && q.Faces == 0 && q.Reserved == 0 {
		a.Del(table.Quotas, table.Key(a.Tenant))
		return nil
	}
	return a.Store(table.Quotas, table.Key(a.Tenant), q)
}

// reservedPercent returns the percentage of workers reserved by all tenants, excluding the tenant named by
// but.
func reservedPercent(r db.Scanner, but string) (sum uint64, err error) {
	r.Scan(table.Quotas, nil, nil, func(k, _ []byte) bool {
		var q *command.Quota
		if q, err = db.Load[command.Quota](r, table.Quotas, k); q.GetTenant() != but {
			sum += q.GetReserved()
		}
		return err == nil
	})
	return sum, err
}

func loadUsage(r db.Reader, tenant string) (*command.Usage, error) {
	u, err := db.Load[command.Usage](r, table.Usages, table.Key(tenant))
	if errors.Is(err, ErrNotFound) {
		return &command.Usage{}, nil
	}
	return u, err
}

// advanceRateWindow moves the per-minute submission counters to the minute of time ns.
func advanceRateWindow(u *command.Usage, ns int64) {
	switch passed := time.Duration(ns - u.MinuteNs); {
	case passed < time.Minute: // same minute, or the clock is behind
	case passed < 2*time.Minute:
		u.MinuteNs, u.Earlier, u.Submitted = u.MinuteNs+int64(time.Minute), u.Submitted, 0
	default:
		u.MinuteNs, u.Earlier, u.Submitted = ns-ns%int64(time.Minute), 0, 0
	}
}

// SubmissionsPerMinute estimates the verifications submitted in the minute before time ns, as a sliding
// window that weights the previous minute by its overlap. It uses integers, so that every CPU gets the same
// result.
func SubmissionsPerMinute(u *command.Usage, ns int64) uint64 {
	now := &command.Usage{MinuteNs: u.GetMinuteNs(), Submitted: u.GetSubmitted(), Earlier: u.GetEarlier()}
	advanceRateWindow(now, ns)
	left, minute := uint64(min(time.Minute, max(0, time.Minute-time.Duration(ns-now.MinuteNs))).Milliseconds()), uint64(time.Minute.Milliseconds())
	return now.Submitted + (now.Earlier*left+minute-1)/minute // rounded up
}

// countSubmission counts a verification, or refuses it if the tenant is over its rate quota.
func (a *applier) countSubmission() error {
	if rule.IsLegacy(a, sinceUsage) {
		return nil
	}
	u, err := loadUsage(a, a.Tenant)
	if err != nil {
		return err
	}
	q, err := db.Load[command.Quota](a, table.Quotas, table.Key(a.Tenant))
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if most := q.GetPerMinute(); most > 0 && SubmissionsPerMinute(u, a.ProposedAtNs) >= most {
		return rule.Refuse(OverQuota)
	}
	advanceRateWindow(u, a.ProposedAtNs)
	u.Submitted++
	return a.Store(table.Usages, table.Key(a.Tenant), u)
}

// countStoredBytes adds a change in a session's evidence size to the tenant's usage. It skips sessions that
// backfillUsage has yet to count.
func (a *applier) countStoredBytes(tenant, session string, bytes int64) error {
	if rule.IsLegacy(a, sinceUsage) ||
		(!isBackfillDone(a, table.MetaUsage) && string(table.Key(tenant, session)) > string(a.Get(table.Meta, table.MetaUsage))) {
		return nil
	}
	return a.addUsage(tenant, bytes)
}

func (a *applier) addUsage(tenant string, bytes int64) error {
	if bytes == 0 {
		return nil
	}
	u, err := loadUsage(a, tenant)
	if err != nil {
		return err
	}
	u.Bytes = uint64(max(0, int64(u.Bytes)+bytes))
	return a.Store(table.Usages, table.Key(tenant), u)
}

// StoredBytes returns the bytes that evidence takes in the blob store.
func StoredBytes(all []*command.Evidence) (sum int64) {
	for _, e := range all {
		sum += e.Stored
	}
	return sum
}

// Quota returns a tenant's quota, which is all zeros if none is set.
func (v *View) Quota(tenant string) (*command.Quota, error) {
	q, err := db.Load[command.Quota](v, table.Quotas, table.Key(tenant))
	if errors.Is(err, ErrNotFound) {
		return &command.Quota{}, nil
	}
	return q, err
}

// ReservedPercent returns the percentage of workers reserved by all tenants together.
func (v *View) ReservedPercent() (uint64, error) { return reservedPercent(v, "") }

// Usage returns a tenant's usage counters.
func (v *View) Usage(tenant string) (*command.Usage, error) { return loadUsage(v, tenant) }

// checkUsage checks that a tenant's byte counter matches its evidence.
func (c *checker) checkUsage(tenant string) error {
	if !isBackfillDone(c, table.MetaUsage) {
		return nil
	}
	sum := int64(0)
	c.Scan(table.Sessions, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		if s, err := db.Load[command.Session](c, table.Sessions, k); err == nil {
			sum += StoredBytes(s.Evidence)
		}
		if of, err := db.Load[command.Case](c, table.Cases, k); err == nil {
			sum += StoredBytes(of.Earlier)
		}
		return true
	})
	c.Scan(table.Blocked, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		sum += rule.LoadOrNil[command.Blocked](c, table.Blocked, string(k)).GetPicture().GetStored()
		return true
	})
	u := rule.LoadOrNil[command.Usage](c, table.Usages, tenant)
	return c.Expect(int64(u.GetBytes()) == sum, "tenant", table.DescribeRow(table.Usages, table.Key(tenant)),
		"the usage counter shows %d bytes of evidence, but there are %d", u.GetBytes(), sum)
}
