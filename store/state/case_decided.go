package state

import (
	"slices"

	"gatehouse/store/command"
)

// MaxDecided is the number of a tenant's latest decisions that can be listed: about a day's for five reviewers.
const MaxDecided = 500

// sinceDecided is the version from which the state remembers them.
const sinceDecided = 5

// metaDecided names the rows in meta that count a tenant's decisions, and hold their sessions in a ring.
const metaDecided = "decided"

// rememberDecision adds a case that people have decided to the ring. Readers check each case, so nothing needs to be
// removed when one is reopened, erased or rolled back.
func (a *applier) rememberDecision(c *command.Case) {
	if !a.isVersionActive(sinceDecided) || len(Votes(c)) == 0 {
		return
	}
	n := metaUint64(a, key(metaDecided, c.Tenant))
	a.put(meta, key(metaDecided, c.Tenant, uint64Key(n%MaxDecided)), []byte(c.Session))
	a.put(meta, key(metaDecided, c.Tenant), []byte(uint64Key(n+1)))
}

// DecidedCases returns those of the last MaxDecided decided cases that still are, the latest first.
func (v *View) DecidedCases(tenant string) (all []*command.Case, err error) {
	n := metaUint64(v, key(metaDecided, tenant))
	for i := range min(n, MaxDecided) {
		session := string(v.get(meta, key(metaDecided, tenant, uint64Key((n-1-i)%MaxDecided))))
		c, err := loadOptional[command.Case](v, cases, key(tenant, session))
		if err != nil {
			return nil, err
		}
		if c.GetState() == CaseDecided && len(Votes(c)) > 0 && !slices.ContainsFunc(all, func(o *command.Case) bool { return o.Session == session }) {
			all = append(all, c)
		}
	}
	return all, nil
}
