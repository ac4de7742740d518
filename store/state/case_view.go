package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// Case returns the case of a session.
func (v *View) Case(tenant, session string) (*command.Case, error) {
	return db.Load[command.Case](v, table.Cases, table.Key(tenant, session))
}

// CasePosition returns the position of an open case in its queue, as a cursor for Cases.
func CasePosition(c *command.Case) string { return queuePosition(c) }

// Cases returns up to limit open cases that follow a position in a queue, most urgent first.
func (v *View) Cases(tenant, queueName, after string, limit int) (all []*command.Case, err error) {
	prefix := append(table.Key(tenant, queueName), 0)
	from := append(prefix[:len(prefix):len(prefix)], after...)
	if after != "" {
		from = append(from, 0)
	}
	get := v.GetNearby(table.Cases) // the cases of one priority are due in about the order of their sessions
	v.Scan(table.Queue, prefix, from, func(k, _ []byte) bool {
		var c *command.Case
		row := table.Key(tenant, sessionAtPosition(k[len(prefix):]))
		if c, err = db.DecodeRow[command.Case](table.Cases, row, get(row)); err != nil {
			err = db.CorruptRowError(table.Queue, k, err)
			return false
		}
		all = append(all, c)
		return len(all) < limit
	})
	return all, err
}

// ClaimedCases returns the cases in a queue that an actor has claimed at time ns.
func (v *View) ClaimedCases(tenant, queueName, actor string, ns int64) (all []*command.Case, err error) {
	eachClaim(v, tenant, queueName, ns, func(session, holder string) bool {
		if holder != actor {
			return true
		}
		var c *command.Case
		if c, err = v.Case(tenant, session); err != nil {
			err = db.CorruptRowError(table.Claims, table.Key(tenant, queueName, session), err)
			return false
		}
		all = append(all, c)
		return true
	})
	return all, err
}

// QueueCounts holds the numbers of cases in a queue.
type QueueCounts struct {
	Open, Late int
	Claimed    int // claimed by anybody
	Mine       int // claimed by the given actor
}

// CountCases counts the cases in a queue at time ns, for an actor. Its cost does not depend on the number of
// open cases.
func (v *View) CountCases(tenant, queueName, actor string, ns int64) (n QueueCounts, err error) {
	d, err := db.Load[command.Desk](v, table.QueueCounts, table.Key(tenant, queueName))
	if errors.Is(err, ErrNotFound) {
		return n, nil
	}
	if err != nil {
		return n, err
	}
	n.Open, n.Late = int(d.Open), int(d.Late)
	eachClaim(v, tenant, queueName, ns, func(_, holder string) bool {
		n.Claimed++
		if holder == actor {
			n.Mine++
		}
		return true
	})
	return n, nil
}

// PreviousResults returns the superseded results of a session, oldest first.
func (v *View) PreviousResults(tenant, session string) (all []*command.Result, err error) {
	v.Scan(table.Results, append(table.Key(tenant, session), 0), nil, func(k, _ []byte) bool {
		var r *command.Result
		if r, err = db.Load[command.Result](v, table.Results, k); err == nil {
			all = append(all, r)
		}
		return err == nil
	})
	return all, err
}
