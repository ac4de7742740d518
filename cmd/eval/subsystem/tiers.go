package subsystem

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/tier"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// usualYear is two sessions a day. More would only shrink the share of what an empty state takes.
	usualYear, busiestYear = 730, 100_000
	year                   = 365 * 24 * time.Hour
	afterDays              = 30
)

// yearEnd is where the bytes are at the end of the year.
type yearEnd struct{ Pictures, State, Tier int64 }

// Left returns the percentage of all bytes that has left the node.
func (y yearEnd) Left() float64 { return 100 * float64(y.Tier) / float64(y.Pictures+y.State+y.Tier) }

// Tiers simulates a year of verifications, and measures how many of the bytes leave the nodes for the storage tier. The
// state, the blob store, the backup and the mover are the real ones; only the clock is not.
func Tiers(ctx context.Context, r *figure.Report, o rig.Options) error {
	sessions := cmp.Or(o.Rows, usualYear)
	if sessions < 0 || sessions > busiestYear {
		return fmt.Errorf("%w: --rows %d; up to %d are possible", figure.ErrUsage, sessions, busiestYear)
	}
	r.Declare(figure.Goal("tier_year_left", "percent", 1, ">=", 80))
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	got, err := simulateYear(ctx, dir, sessions)
	if err != nil {
		return err
	}
	r.Measure("tier_year_left", got.Left())
	t := figure.Table{Title: "A year with a storage tier", Head: []string{"sessions", "node: pictures, MB", "node: state and audit logs, MB", "tier, MB"},
		Note: fmt.Sprintf("Pictures move after %d days. A session has %d kB of them.", afterDays, 2*pictureBytes/1000)}
	mb := func(n int64) string { return fmt.Sprintf("%.1f", float64(n)/1e6) }
	t.Add(fmt.Sprint(sessions), mb(got.Pictures), mb(got.State), mb(got.Tier))
	r.Table(t)
	return nil
}

// simulateYear spreads sessions over a year in an empty folder. It fails if a picture that has left cannot be read back.
func simulateYear(ctx context.Context, dir string, sessions int) (out yearEnd, err error) {
	n, err := newTieredNode(ctx, dir)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	for range sessions {
		if err := n.verify(ctx); err != nil {
			return out, err
		}
		n.now = n.now.Add(year / time.Duration(sessions))
		for more := true; more; {
			if more, err = n.tier.Step(ctx); err != nil {
				return out, err
			}
		}
	}
	if err := n.readBack(ctx); err != nil {
		return out, err
	}
	pages, err := n.State.Snapshot() // the file also has up to 16 MiB of room to grow, which would dominate a small run
	if err != nil {
		return out, err
	}
	errs := [4]error{3: pages.Close()}
	out.Pictures, errs[0] = rig.Size(filepath.Join(dir, "node", "blobs"))
	out.State, errs[1] = rig.Size(filepath.Join(dir, "node", "audit"))
	out.Tier, errs[2] = rig.Size(filepath.Join(dir, "tier"))
	out.State += pages.Size
	return out, errors.Join(errs[:]...)
}

const (
	// pictureBytes is small for a phone's picture, which makes the state's share large.
	pictureBytes = 250_000
	// stepEvery is longer than a node's minute, so that the year has two scrubs instead of fifty.
	stepEvery = 20 * time.Minute
	// templateBytes and openingBytes are about the sealed sizes of a face and of a passport's commitment openings.
	templateBytes, openingBytes = 2100, 850
)

// tieredNode is a bank with pictures, a backup and a storage tier.
type tieredNode struct {
	*past.Bank
	blobs  *blob.Store
	tier   *tier.Service
	events *past.Generator
	now    time.Time
}

// newTieredNode sets up a node with one tenant, a backup and a storage tier, all below dir.
func newTieredNode(ctx context.Context, dir string) (_ *tieredNode, err error) {
	at := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"node", "backup", "keys", "tier"} {
		if err := os.Mkdir(at(name), 0o700); err != nil {
			return nil, err
		}
	}
	n, log := &tieredNode{now: time.Now()}, slog.New(slog.DiscardHandler)
	if n.blobs, err = blob.Open(at("node"), blob.Config{}); err != nil {
		return nil, err
	}
	if n.Bank, err = past.NewBank(ctx, at("node"), func() time.Time { return n.now }); err != nil {
		return nil, err
	}
	n.Release, n.events = n.blobs.Remove, past.NewGenerator(n.Acts, mathrand.NewChaCha8([32]byte{}), n.now)
	backups := archiver.New(archiver.Config{Proposer: n.Acts, Cluster: n.Cluster, State: n.State, Keys: n.Keys, Blobs: n.blobs, Peers: noPeers{},
		Dir: at("node/backup"), Log: log})
	n.tier = tier.New(tier.Config{Proposer: n.Acts, Cluster: n.Cluster, Data: at("node"), State: n.State, Keys: n.Keys, Blobs: n.blobs, Backups: backups,
		CatchUp: func(context.Context) error { return nil }, Every: stepEvery, Timeout: time.Hour, Log: log})
	secret, err := backup.NewSecret(rand.Reader)
	if err == nil {
		to := archiver.Targets{Data: backup.Location{Address: at("backup")}, Keys: backup.Location{Address: at("keys")}}
		_, err = backups.Enable(ctx, n.Admin, to, secret.Text(), false)
	}
	if err == nil {
		_, err = n.tier.Enable(ctx, n.Admin, backup.Location{Address: at("tier")}, afterDays)
	}
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// verify takes a new person's session to its approval, with rows and audit events of the usual sizes.
func (n *tieredNode) verify(ctx context.Context) error {
	now := n.now.UnixNano()
	s := &command.Session{Id: n.Acts.NewID(id.Session), Tenant: n.Admin.Tenant, Subject: n.Acts.NewID(id.Subject), Kind: state.KindIdentity,
		CreatedBy: n.Admin.Client, CreatedNs: now, ExpiresNs: now + int64(time.Hour), TtlNs: int64(time.Hour)}
	key, wrapped, err := n.Key.NewSubject(s.Subject)
	about := func(a audit.Action, facts map[string]string) *command.Event {
		e := proposal.Event(n.Admin, a, "session", s.Id)
		e.Subject, e.Facts = s.Subject, facts
		return e
	}
	do := func(of command.Type, p proto.Message, events ...*command.Event) {
		if err == nil {
			_, err = n.Acts.Propose(ctx, n.Admin, of, p, nil, events...)
		}
	}
	do(command.Type_CREATE_SESSION, &command.CreateSession{Session: s,
		Subject: &command.Subject{Id: s.Subject, Tenant: s.Tenant, Key: wrapped, CreatedNs: now}},
		about(audit.SessionCreate, nil), about(audit.ConsentRecord, nil))
	for _, slot := range state.RequiredSlots(s.Kind) {
		added := n.events.Evidence(n.Admin, &past.Verified{Session: s.Id, Subject: s.Subject}, slot)
		e := &command.Evidence{Id: added.ObjectId, Slot: slot, Class: "image/jpeg", AddedNs: now, Request: past.Bytes(32)}
		var ref blob.Ref
		if err == nil {
			ref, err = n.blobs.Put(ctx, key, records.BlobHeader(s, e), bytes.NewReader(n.events.Bytes(pictureBytes)), pictureBytes)
		}
		e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
		do(command.Type_ADD_EVIDENCE, &command.AddEvidence{Session: s.Id, Evidence: e}, added)
	}
	do(command.Type_SUBMIT, &command.Submit{Session: s.Id, Node: n.Acts.Node}, about(audit.SessionSubmit, nil))
	decided := n.events.Decided(true, about)
	decided[0].Openings = past.Bytes(openingBytes)
	do(command.Type_COMPLETE, &command.Complete{Session: s.Id, Attempt: 1, Outcome: state.Approved,
		Searched: math.MaxUint64, SearchedApplicants: math.MaxUint64,
		Result:   &command.Result{Session: s.Id, Summary: past.Bytes(past.SummaryBytes), Detail: past.Bytes(past.DetailBytes)},
		Template: &command.Template{Session: s.Id, Model: "simulated", Sealed: past.Bytes(templateBytes)}}, decided...)
	return err
}

// readBack fetches every picture in the tier, which verifies its hash.
func (n *tieredNode) readBack(ctx context.Context) error {
	status, err := n.tier.Status()
	if err != nil || status.Problem != "" {
		return errors.Join(err, fmt.Errorf("the tier has a problem: %s", status.Problem))
	}
	if err := n.State.Commit(); err != nil {
		return err
	}
	names, err := n.State.TieredBlobNames("", math.MaxInt)
	for _, name := range names {
		if _, err := n.tier.Fetch(ctx, name); err != nil {
			return err
		}
	}
	return err
}
