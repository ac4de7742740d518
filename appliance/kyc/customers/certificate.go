package customers

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Certificate is an erasure certificate, with the note signed by the keys of the tenant's log.
type Certificate struct {
	*audit.Certificate
	Note string
	// The fields below are not signed.
	Names       map[string]string     // node names, keyed by node ID
	Standbys    []string              // the IDs among Nodes that are not members of the cluster
	FormerDisks []state.DataDirRecord // one for each of Removed
	KeyTargets  []string              // one for each of FormerBackups; nil unless the caller administers the platform
}

// Certificate returns a certificate of what has happened to an erased subject's data.
func (s *Service) Certificate(ctx context.Context, c access.Caller, subject string) (*Certificate, error) {
	if err := id.Check(id.Subject, subject); err != nil {
		return nil, problem.New(problem.NotFound, "the subject does not exist")
	}
	return s.issueCertificate(ctx, c, c.Tenant, subject, func(out *Certificate, v *state.View, disks []state.DataDirRecord) error {
		return out.fill(v, c.Tenant, disks)
	})
}

// issueCertificate has fill complete a certificate, and signs it with the keys of a log.
func (s *Service) issueCertificate(ctx context.Context, c access.Caller, log, subject string,
	fill func(*Certificate, *state.View, []state.DataDirRecord) error) (*Certificate, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	head, err := s.store.State.Log(log).Head()
	if err != nil {
		return nil, err
	}
	disks, err := s.store.State.DataDirRecords()
	if err != nil {
		return nil, err
	}
	out := &Certificate{Certificate: &audit.Certificate{Log: head.Origin, Size: head.Size, Subject: subject, Issued: s.store.Now().UTC().Truncate(time.Second)}}
	if err := s.store.State.View(func(v *state.View) error { return fill(out, v, disks) }); err != nil {
		return nil, err
	}
	if s.store.State.IsCopy() { // what a copy knows as former disks, backups and tiers is in use in production
		out.Removed, out.FormerDisks, out.FormerBackups, out.KeyTargets, out.FormerTiers = nil, nil, nil, nil, nil
	}
	if !c.HasRole(access.PlatformAdmin) {
		out.KeyTargets = nil
	}
	signers, err := s.store.Keys.Signers(head.Origin)
	if err != nil {
		return nil, err
	}
	signed, err := note.Sign(&note.Note{Text: out.Text()}, signers...)
	out.Note = string(signed)
	return out, err
}

func (c *Certificate) fill(v *state.View, tenant string, disks []state.DataDirRecord) error {
	u, err := v.Subject(tenant, c.Subject)
	if errors.Is(err, state.ErrNotFound) {
		return problem.New(problem.NotFound, "the subject does not exist")
	}
	if err != nil {
		return err
	}
	if u.ErasedNs == 0 {
		return problem.New(problem.NotFound, "the person was not erased").WithAdvice("erase the person first")
	}
	t, err := v.TenantRecord(tenant)
	if err != nil {
		return err
	}
	c.addExports(state.ExportsHolding(t, u))
	return c.fillErasure(v, u, disks)
}

// fillErasure says how far the destruction of an erased subject's keys has come.
func (c *Certificate) fillErasure(v *state.View, u *command.Subject, disks []state.DataDirRecord) error {
	c.Erased = truncateToSecond(u.ErasedNs)
	r, err := v.RotationForErasure(u.ErasedIndex)
	if errors.Is(err, state.ErrNotFound) || u.ErasedIndex == 0 {
		r, err = &command.Renewal{}, nil
	}
	if err != nil {
		return err
	}
	if r.EndedNs != 0 {
		c.Keys = truncateToSecond(r.EndedNs)
	}
	c.addDisks(disks, u, r)
	backups, err1 := v.Backups()
	retired, err2 := v.RetiredBackups()
	c.addBackups(backups, retired, u, r)
	standbys, err3 := v.Standbys()
	c.addStandbys(standbys, u, r)
	pending, abandoned, err4 := v.TierRemains(u)
	c.TierPending = pending
	for _, ns := range abandoned {
		c.FormerTiers = append(c.FormerTiers, truncateToSecond(ns))
	}
	return errors.Join(err1, err2, err3, err4)
}

// addDisks lists the nodes in use, and the former disks that may hold the keys of u, which the key rotation r
// destroys.
func (c *Certificate) addDisks(disks []state.DataDirRecord, u *command.Subject, r *command.Renewal) {
	wiped := map[string]int64{}
	for _, w := range r.Wiped {
		wiped[w.Node] = w.AtNs
	}
	c.Names = map[string]string{}
	for _, d := range disks {
		at, reported := wiped[d.Node]
		c.Names[d.Node] = d.Name
		switch {
		case d.UntilNs == 0 && reported:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: d.Node, At: truncateToSecond(at)})
		case d.UntilNs == 0 && r.FinalNs == 0:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: d.Node})
		case d.UntilNs == 0: // the node joined after the erasure was final
		case d.UntilNs <= u.CreatedNs: // the disk left before the subject was created
		case r.EndedNs != 0 && d.SinceNs >= r.EndedNs: // the disk was added after the keys were destroyed
		case reported && (!d.Replaced || at <= d.UntilNs): // the wipe report is from this disk, not from its replacement
		default:
			c.Removed = append(c.Removed, audit.NodeErasure{Node: d.Node, At: truncateToSecond(d.UntilNs)})
			c.FormerDisks = append(c.FormerDisks, d)
		}
	}
}

// addBackups records when the enabled backups are clear, and lists the former ones that may hold the keys of
// u. Nothing expires the key copies in a backup that is no longer written.
func (c *Certificate) addBackups(backups state.Backups, retired []*command.RetiredBackup, u *command.Subject, r *command.Renewal) {
	if backups.Enabled() && !c.Keys.IsZero() {
		c.Backup = c.Keys.Add(backup.KeyRetention)
	}
	add := func(target string, at time.Time) {
		c.FormerBackups, c.KeyTargets = append(c.FormerBackups, at), append(c.KeyTargets, target)
	}
	for _, b := range retired {
		if expired := r.EndedNs != 0 && b.RetiredNs > r.EndedNs+int64(backup.KeyRetention); b.RetiredNs > u.CreatedNs && !expired {
			add(b.Keys, truncateToSecond(b.RetiredNs))
		}
	}
	for _, b := range backups { // version 4 does not record when a backup was disabled
		if b != nil && b.EnabledNs == 0 && !slices.ContainsFunc(retired, func(o *command.RetiredBackup) bool { return o.Keys == b.Keys }) {
			add(b.Keys, c.Issued)
		}
	}
}

func truncateToSecond(ns int64) time.Time { return time.Unix(0, ns).UTC().Truncate(time.Second) }

// addExports lists exports that may hold the erased data and its keys, which no erasure reaches.
func (c *Certificate) addExports(exports []*command.TenantExport) {
	for _, x := range exports {
		c.Exports = append(c.Exports, audit.TenantExportCopy{ID: x.Id, At: truncateToSecond(x.Last.GetTimeNs())})
	}
}

// addStandbys lists each standby like a node, because it holds the same data and keys. A standby that was made
// after the rotation r counts too: it may have started from an older copy of the state.
func (c *Certificate) addStandbys(standbys []*command.Standby, u *command.Subject, r *command.Renewal) {
	for _, s := range standbys {
		c.Names[s.Id] = "standby " + s.Name
		if s.RemovedNs == 0 {
			c.Standbys = append(c.Standbys, s.Id)
		}
		wiped := r.EndedNs != 0 && s.WipedUntil >= r.Until
		switch {
		case s.RemovedNs == 0 && wiped:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: s.Id, At: truncateToSecond(max(s.WipedNs, r.EndedNs))})
		case s.RemovedNs == 0:
			c.Nodes = append(c.Nodes, audit.NodeErasure{Node: s.Id})
		case !wiped && s.RemovedNs > u.CreatedNs:
			c.Removed = append(c.Removed, audit.NodeErasure{Node: s.Id, At: truncateToSecond(s.RemovedNs)})
			c.FormerDisks = append(c.FormerDisks, state.DataDirRecord{Node: s.Id, Name: c.Names[s.Id], SinceNs: s.SinceNs, UntilNs: s.RemovedNs})
		}
	}
}

// TenantCertificate returns a certificate of what has happened to a deleted tenant's data. It is signed with the keys
// of the system log, which the policies of the platform and of the former tenant both trust.
func (s *Service) TenantCertificate(ctx context.Context, c access.Caller, tenant string) (*Certificate, error) {
	if err := id.Check(id.Tenant, tenant); err != nil {
		return nil, proposal.Refusal(state.NoTenant)
	}
	return s.issueCertificate(ctx, c, audit.System, tenant, func(out *Certificate, v *state.View, disks []state.DataDirRecord) error {
		t, err := v.TenantRecord(tenant)
		switch {
		case errors.Is(err, state.ErrNotFound):
			return proposal.Refusal(state.NoTenant)
		case err != nil:
			return err
		case t.Deletion == nil:
			return problem.New(problem.NotFound, "the tenant was not deleted").WithAdvice("'gatehouse tenant list' shows its status")
		}
		out.addExports(t.Exports)
		// The state treats the purged tenant as one erased subject.
		return out.fillErasure(v, &command.Subject{CreatedNs: t.CreatedNs, ErasedNs: t.Deletion.AtNs, ErasedIndex: t.Deletion.Purged}, disks)
	})
}
