package tiers

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/tier"
	"gatehouse/cmd/eval/events"
	"gatehouse/cmd/eval/member"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// pictureBytes is small for a phone's picture, which makes the state's share large.
	pictureBytes = 250_000
	// stepEvery is longer than a node's minute, so that the year has two scrubs instead of fifty.
	stepEvery = 20 * time.Minute
	// templateBytes and openingBytes are about the sealed sizes of a face and of a passport's commitment openings.
	templateBytes, openingBytes = 2100, 850
)

// node is a cluster of one that applies each proposal at once.
type node struct {
	*proposal.Proposer
	state  *state.State
	blobs  *blob.Store
	tier   *tier.Service
	key    *keys.Tenant
	caller access.Caller
	events *events.Generator
	now    time.Time
	index  uint64
}

// applier is the node as a proposal.Cluster, and as a cluster without peers.
type applier struct{ *node }

func (applier) Others() []string                                 { return nil }
func (applier) Do(string, *http.Request) (*http.Response, error) { return nil, errors.ErrUnsupported }

// Propose applies a command, and removes the blobs that it releases.
func (n applier) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	b, err := command.Encode(c)
	if err != nil {
		return nil, err
	}
	n.index++
	answers, err := n.state.Apply([]state.Entry{{Index: n.index, Term: 1, Data: b}})
	if err != nil {
		return nil, err
	}
	for _, name := range answers[0].Blobs {
		err = errors.Join(err, n.blobs.Remove(name))
	}
	return answers[0], err
}

// newNode sets up a node with one tenant, a backup and a storage tier, all below dir.
func newNode(ctx context.Context, dir string) (_ *node, err error) {
	at := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"node", "backup", "keys", "tier"} {
		if err := os.Mkdir(at(name), 0o700); err != nil {
			return nil, err
		}
	}
	n, cluster, log := &node{now: time.Now()}, member.NewID(id.Cluster), slog.New(slog.DiscardHandler)
	n.Proposer = &proposal.Proposer{Node: member.NewID(id.Node), Cluster: applier{n}, Now: func() time.Time { return n.now }, Rand: rand.Reader}
	n.caller = access.Caller{Tenant: n.NewID(id.Tenant), Client: n.NewID(id.Client), Authn: access.ByKey, Request: n.NewID(id.Request)}
	n.events = events.NewGenerator(n.Proposer, mathrand.NewChaCha8([32]byte{}), n.now)
	ring, err := keys.Create(at("node"), cluster, rand.Reader, func(k *keys.Store) error { _, err := k.AddKeyFile(at("seal")); return err })
	if err != nil {
		return nil, err
	}
	wrapped, err := ring.NewTenant(n.caller.Tenant)
	if err != nil {
		return nil, err
	}
	if n.key, err = ring.Tenant(n.caller.Tenant, wrapped); err != nil {
		return nil, err
	}
	if n.blobs, err = blob.Open(at("node"), blob.Config{}); err != nil {
		return nil, err
	}
	if n.state, err = state.Open(at("node/state.db"), true); err != nil {
		return nil, err
	}
	backups := archiver.New(archiver.Config{Proposer: n.Proposer, Cluster: cluster, State: n.state, Keys: ring, Blobs: n.blobs, Peers: applier{n},
		Dir: at("node/backup"), Log: log})
	n.tier = tier.New(tier.Config{Proposer: n.Proposer, Cluster: cluster, Data: at("node"), State: n.state, Keys: ring, Blobs: n.blobs, Backups: backups,
		CatchUp: func(context.Context) error { return nil }, Every: stepEvery, Timeout: time.Hour, Log: log})
	secret, err := backup.NewSecret(rand.Reader)
	if err == nil {
		err = n.found(ctx, cluster, wrapped)
	}
	if err == nil {
		to := archiver.Targets{Data: backup.Location{Address: at("backup")}, Keys: backup.Location{Address: at("keys")}}
		_, err = backups.Enable(ctx, n.caller, to, secret.Text(), false)
	}
	if err == nil {
		_, err = n.tier.Enable(ctx, n.caller, backup.Location{Address: at("tier")}, afterDays)
	}
	if err != nil {
		return nil, errors.Join(err, n.state.Close())
	}
	return n, nil
}

func (n *node) found(ctx context.Context, cluster string, tenantKey []byte) error {
	code, by := member.Bytes(32), access.Caller{}
	if _, err := n.Propose(ctx, by, command.Type_FOUND, &command.Found{Cluster: cluster, Node: n.Node, SetupCode: code, Version: command.Version}, nil,
		proposal.Event(by, audit.ClusterFound, "cluster", cluster)); err != nil {
		return err
	}
	_, err := n.Propose(ctx, by, command.Type_SETUP, &command.Setup{SetupCode: code,
		Tenant: &command.Tenant{Id: n.caller.Tenant, Name: "Bank", Key: tenantKey, CreatedNs: n.now.UnixNano()},
		Admin: &command.Client{Id: n.caller.Client, Tenant: n.caller.Tenant, Name: "administrator", Roles: []string{state.PlatformAdmin},
			Key: member.Bytes(32), CreatedNs: n.now.UnixNano()}}, nil, proposal.Event(by, audit.SetupComplete, "tenant", n.caller.Tenant))
	return err
}

// verify takes a new person's session to its approval, with rows and audit events of the usual sizes.
func (n *node) verify(ctx context.Context) error {
	now := n.now.UnixNano()
	s := &command.Session{Id: n.NewID(id.Session), Tenant: n.caller.Tenant, Subject: n.NewID(id.Subject), Kind: state.KindIdentity,
		CreatedBy: n.caller.Client, CreatedNs: now, ExpiresNs: now + int64(time.Hour), TtlNs: int64(time.Hour)}
	key, wrapped, err := n.key.NewSubject(s.Subject)
	about := func(a audit.Action, facts map[string]string) *command.Event {
		e := proposal.Event(n.caller, a, "session", s.Id)
		e.Subject, e.Facts = s.Subject, facts
		return e
	}
	do := func(of command.Type, p proto.Message, events ...*command.Event) {
		if err == nil {
			_, err = n.Propose(ctx, n.caller, of, p, nil, events...)
		}
	}
	do(command.Type_CREATE_SESSION, &command.CreateSession{Session: s,
		Subject: &command.Subject{Id: s.Subject, Tenant: s.Tenant, Key: wrapped, CreatedNs: now}},
		about(audit.SessionCreate, nil), about(audit.ConsentRecord, nil))
	for _, slot := range state.RequiredSlots(s.Kind) {
		added := n.events.Evidence(n.caller, &events.Verified{Session: s.Id, Subject: s.Subject}, slot)
		e := &command.Evidence{Id: added.ObjectId, Slot: slot, Class: "image/jpeg", AddedNs: now, Request: member.Bytes(32)}
		var ref blob.Ref
		if err == nil {
			ref, err = n.blobs.Put(ctx, key, records.BlobHeader(s, e), bytes.NewReader(n.events.Bytes(pictureBytes)), pictureBytes)
		}
		e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
		do(command.Type_ADD_EVIDENCE, &command.AddEvidence{Session: s.Id, Evidence: e}, added)
	}
	do(command.Type_SUBMIT, &command.Submit{Session: s.Id, Node: n.Node}, about(audit.SessionSubmit, nil))
	decided := n.events.Decided(true, about)
	decided[0].Openings = member.Bytes(openingBytes)
	do(command.Type_COMPLETE, &command.Complete{Session: s.Id, Attempt: 1, Outcome: state.Approved,
		Searched: math.MaxUint64, SearchedApplicants: math.MaxUint64,
		Result:   &command.Result{Session: s.Id, Summary: member.Bytes(member.SummaryBytes), Detail: member.Bytes(member.DetailBytes)},
		Template: &command.Template{Session: s.Id, Model: "simulated", Sealed: member.Bytes(templateBytes)}}, decided...)
	return err
}

// readBack fetches every picture in the tier, which verifies its hash.
func (n *node) readBack(ctx context.Context) error {
	status, err := n.tier.Status()
	if err != nil || status.Problem != "" {
		return errors.Join(err, fmt.Errorf("the tier has a problem: %s", status.Problem))
	}
	if err := n.state.Commit(); err != nil {
		return err
	}
	names, err := n.state.TieredBlobNames("", math.MaxInt)
	for _, name := range names {
		if _, err := n.tier.Fetch(ctx, name); err != nil {
			return err
		}
	}
	return err
}
