package state

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxProbeChanges limits the changes in one report of the availability probe, and so the rows that it adds.
const MaxProbeChanges = 32

// sinceAvailability is the version from which the state records outages.
const sinceAvailability = 5

// recordProbe extends the covered period to the command's time. Whatever the probe has not seen to be up is an
// outage, so the time in which no node ran counts without anybody having to report it.
func (a *applier) recordProbe(p *command.Probe) error {
	if p == nil || rule.IsLegacy(a, sinceAvailability) {
		return nil
	}
	if len(p.ChangesNs) > MaxProbeChanges || !slices.IsSorted(p.ChangesNs) || len(p.ChangesNs) > 0 && p.ChangesNs[0] <= 0 {
		return nil // a bad report must not stop the rest of a TICK
	}
	c, err := db.LoadOptional[command.Probed](a, table.Meta, table.Key(table.MetaProbed))
	if err != nil {
		return err
	}
	if c == nil {
		if len(p.ChangesNs) == 0 || p.ChangesNs[0] >= a.ProposedAtNs {
			return nil // the cluster has never been up
		}
		c = &command.Probed{FromNs: p.ChangesNs[0], UntilNs: p.ChangesNs[0], UpUntilNs: p.ChangesNs[0]}
	}
	for span := range slices.Chunk(p.ChangesNs, 2) {
		from, to := max(span[0], c.UntilNs), a.ProposedAtNs
		if len(span) == 2 {
			to = min(to, span[1])
		}
		if from >= to {
			continue
		}
		if from > c.UpUntilNs {
			a.Put(table.Meta, table.Key(table.MetaOutage, table.Uint64Key(uint64(from))), []byte(table.Uint64Key(uint64(c.UpUntilNs))))
		}
		c.UntilNs, c.UpUntilNs = to, to
	}
	c.UntilNs = max(c.UntilNs, a.ProposedAtNs)
	return a.Store(table.Meta, table.Key(table.MetaProbed), c)
}

// Availability says for how much of a period the cluster could not take verifications.
type Availability struct {
	Measured time.Duration // the part of the period that the probe has covered
	Down     time.Duration
	Outages  int
	Longest  time.Duration
}

// Share returns the fraction of the measured time in which the cluster was up, and whether any time was measured.
func (a Availability) Share() (share float64, measured bool) {
	if a.Measured <= 0 {
		return 0, false
	}
	return 1 - float64(a.Down)/float64(a.Measured), true
}

// Availability returns the cluster's availability between two times, in Unix nanoseconds.
func (v *View) Availability(fromNs, toNs int64) (out Availability, err error) {
	c, err := db.LoadOptional[command.Probed](v, table.Meta, table.Key(table.MetaProbed))
	if c == nil {
		return out, err
	}
	if fromNs, toNs = max(fromNs, c.FromNs), min(toNs, c.UntilNs); fromNs >= toNs {
		return out, nil
	}
	out.Measured = time.Duration(toNs - fromNs)
	add := func(start, end int64) {
		if down := time.Duration(min(end, toNs) - max(start, fromNs)); down > 0 {
			out.Down, out.Outages, out.Longest = out.Down+down, out.Outages+1, max(out.Longest, down)
		}
	}
	prefix := table.TenantPrefix(table.MetaOutage)
	v.Scan(table.Meta, prefix, table.Key(table.MetaOutage, table.Uint64Key(uint64(fromNs))), func(k, row []byte) bool {
		if len(k) != len(prefix)+8 || len(row) != 8 {
			err = db.CorruptRowError(table.Meta, k, errors.New("invalid outage record"))
			return false
		}
		start := int64(binary.BigEndian.Uint64(row))
		add(start, int64(binary.BigEndian.Uint64(k[len(prefix):])))
		return start < toNs
	})
	add(c.UpUntilNs, c.UntilNs)
	return out, err
}

// ProbedUntil returns the time up to which the availability is recorded, or 0. A probe can forget what is older.
func (v *View) ProbedUntil() int64 {
	c, _ := db.Load[command.Probed](v, table.Meta, table.Key(table.MetaProbed)) // Availability reports a damaged row
	return c.GetUntilNs()
}
