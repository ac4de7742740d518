package state

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// MaxFindings is the number of findings kept about a canary. A session has two, so they cover the last 500.
	MaxFindings = 1000
	// maxTrialCounts bounds the names in a trial's counts. This release uses about 30.
	maxTrialCounts = 128
)

// PackPair identifies the active and the next pack of a migration, in this order. It is empty without a next pack.
func PackPair(m *command.Models) string {
	if m.Other == nil {
		return ""
	}
	active, next := m.Active, m.Other
	if m.Stage == StagePromoted {
		active, next = next, active
	}
	return active.GetName() + " " + hex.EncodeToString(active.GetSha256()) + " " + next.GetName() + " " + hex.EncodeToString(next.GetSha256())
}

// Trial returns what the shadow and the last canary of the current migration have recorded for a tenant, or for
// the cluster if tenant is empty.
func (v *View) Trial(tenant string) (*command.Trial, error) {
	m, err := LoadModels(v)
	if err != nil {
		return nil, err
	}
	all, err := loadTrial(v, "", PackPair(m))
	if err != nil || tenant == "" {
		return all, err
	}
	own, err := loadTrial(v, tenant, all.Pair)
	if err == nil && own.Revision != all.Revision { // the tenant has had no session in the last canary
		own.Revision, own.Canary = all.Revision, nil
	}
	return own, err
}

// resetCanaryTrial gives the canary that this entry starts empty figures. Late batches of an earlier one are then ignored.
func (a *applier) resetCanaryTrial(m *command.Models) error {
	all, err := loadTrial(a, "", PackPair(m))
	if err != nil {
		return err
	}
	all.Revision = a.Index
	all.Canary = nil
	all.Findings = nil
	return a.Store(table.Meta, table.TrialKey(""), all)
}

// dropTrials deletes the figures of a migration, so that another import of the same pack starts without them.
func (a *applier) dropTrials() {
	a.Scan(table.Meta, table.TrialKey(""), nil, func(k, _ []byte) bool {
		a.Del(table.Meta, bytes.Clone(k))
		return true
	})
}

func loadTrial(r db.Reader, tenant, pair string) (*command.Trial, error) {
	t, err := db.Load[command.Trial](r, table.Meta, table.TrialKey(tenant))
	if errors.Is(err, ErrNotFound) || err == nil && t.Pair != pair {
		return &command.Trial{Pair: pair}, nil
	}
	return t, err
}

// recordTrial adds a node's batch to the tenant's and the cluster's figures. It ignores a batch about other packs,
// and one that the node sends again because it did not learn the outcome.
func (a *applier) recordTrial(p *command.RecordTrial) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	unnamed := slices.ContainsFunc(p.Counts, func(c *command.TrialCount) bool { return !rule.IsValidName(c.Name) })
	if unnamed || !rule.IsValidName(p.Batch) || len(p.Findings) > MaxFindings {
		return rule.Refuse(Malformed)
	}
	m, err := LoadModels(a)
	if err != nil {
		return err
	}
	all, err := loadTrial(a, "", PackPair(m))
	if err != nil {
		return err
	}
	if m.Other == nil || p.Pair != all.Pair || slices.Contains(all.Batches, p.Batch) || p.Canary != 0 && (p.Canary < all.Revision || p.Canary > m.Revision) {
		a.Events = nil
		return nil
	}
	own, err := loadTrial(a, a.Tenant, all.Pair)
	if err != nil {
		return err
	}
	addBatch(own, p)
	addBatch(all, p)
	if len(all.Shadow) > maxTrialCounts || len(all.Canary) > maxTrialCounts {
		return rule.Refuse(Malformed)
	}
	all.Batches = lastOf(append(all.Batches, p.Batch), maxTrialBatches)
	if p.Canary != 0 {
		all.Findings = lastOf(append(all.Findings, p.Findings...), MaxFindings)
	}
	return errors.Join(a.Store(table.Meta, table.TrialKey(a.Tenant), own), a.Store(table.Meta, table.TrialKey(""), all))
}

// maxTrialBatches is far more than the other nodes commit in the second before a batch is sent again.
const maxTrialBatches = 64

func lastOf[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }

// addBatch adds a batch's counts to a trial. A new canary starts from zero.
func addBatch(t *command.Trial, p *command.RecordTrial) {
	counts := &t.Shadow
	if p.Canary != 0 {
		if counts = &t.Canary; p.Canary != t.Revision {
			t.Revision, t.Canary, t.Findings = p.Canary, nil, nil
		}
	}
	for _, c := range p.Counts {
		i, found := slices.BinarySearchFunc(*counts, c.Name, func(have *command.TrialCount, name string) int { return strings.Compare(have.Name, name) })
		if !found {
			*counts = slices.Insert(*counts, i, &command.TrialCount{Name: c.Name})
		}
		(*counts)[i].Value += c.Value
	}
}
