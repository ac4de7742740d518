package past

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cluster"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/cmd/internal/process"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Owner names the tenant and client that the sessions belong to.
type Owner struct{ Tenant, Client string }

// writers is the number of sessions that are decided at once, so that their commands interleave as on a busy node.
const writers = 256

// SummaryBytes and DetailBytes are the sizes of a decision's compact data, and openingBytes that of its commitment openings,
// as the node of 'make run' stores them for the approved passport.
const SummaryBytes, DetailBytes, openingBytes = 600, 1000, 800

// sealEvery is the number of customers after which full segments of the audit log are sealed. A node does that as they fill.
const sealEvery = 1024

// gcPercent is the GOGC value during the fill. The live heap is small, and the default of 100 took a tenth of
// the time.
const gcPercent = 400

// decider decides sessions as package session does.
type decider struct {
	*Direct
	acts    *proposal.Proposer
	key     *keys.Tenant
	caller  access.Caller
	model   string
	outcome string
	addBlob addBlob
	sample  *sample   // nil: results are filler
	tellers sync.Pool // event generators, which are not safe for concurrent use
}

// Fill fills a data directory with sessions of one outcome: state.Approved, or state.InReview, which leaves a
// case. It returns the number added.
func Fill(ctx context.Context, progress io.Writer, data string, by Owner, outcome string, sessions int) (added int, err error) {
	return fill(ctx, progress, data, by, outcome, sessions, 1, (&links{dir: filepath.Join(data, "blobs")}).add)
}

// FillForCopying is like Fill with approved sessions, but gives each picture a small file of its own that matches its
// name, so that other nodes and a backup accept it. Each customer has visits sessions: an identity verification, and
// then re-authentications whose selfies are discarded.
func FillForCopying(ctx context.Context, progress io.Writer, data string, by Owner, customers, visits int) (added int, err error) {
	return fill(ctx, progress, data, by, state.Approved, customers, visits, func(random []byte) ([]byte, error) {
		content := bytes.Repeat(random, linkSize/len(random))
		sum := sha256.Sum256(content)
		path, err := blobPath(filepath.Join(data, "blobs"), sum[:])
		if err != nil {
			return nil, err
		}
		return sum[:], os.WriteFile(path, content, 0o600)
	})
}

// addBlob creates a picture's file from 32 random bytes, and returns its name.
type addBlob func(random []byte) (name []byte, err error)

// blobPath returns the path of a picture, whose folder it creates.
func blobPath(blobs string, sum []byte) (string, error) {
	name := hex.EncodeToString(sum)
	dir := filepath.Join(blobs, name[:2], name[2:4])
	return filepath.Join(dir, name), os.MkdirAll(dir, 0o700)
}

// fill adds the customers. Without an owner, they resemble the directory's first session.
func fill(ctx context.Context, progress io.Writer, data string, by Owner, outcome string, customers, visits int, blobs addBlob) (added int, err error) {
	var owner struct{ Cluster, Node string }
	b, err := os.ReadFile(filepath.Join(data, "node.json"))
	if err := cmp.Or(err, json.Unmarshal(b, &owner)); err != nil {
		return 0, fmt.Errorf("reading node.json: %w", err)
	}
	s, err := state.Open(filepath.Join(data, "state.db"), false)
	if err != nil {
		return 0, err
	}
	s.DisableSync() // an interrupted fill starts over
	defer func() { err = errors.Join(err, beginLog(data, owner.Cluster, owner.Node, s), s.Close()) }()
	k, err := keys.Open(data, owner.Cluster)
	if err != nil {
		return 0, err
	}
	if by == (Owner{}) { // a recorded directory was written elsewhere
		if err := k.SetKeyFilePath(data + ".seal"); err != nil {
			return 0, err
		}
	}
	if err := k.UnsealFile(); err != nil {
		return 0, err
	}
	defer k.Seal()
	d, err := newDecider(newDirect(s), owner.Node, k, blobs, by, outcome)
	if err != nil {
		return 0, err
	}
	seals, err := OpenAuditLog(data, d.Direct, d.acts, k, progress)
	if err != nil {
		return 0, err
	}
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	sealing, stop := context.WithCancel(ctx)
	var beside sync.WaitGroup
	beside.Go(func() {
		for process.Sleep(sealing, AnchorEvery) {
			_ = Tick(sealing, d.acts) // it is repeated at the end
		}
	})
	var done atomic.Int64
	var one sync.Mutex
	err = figure.Each(ctx, progress, "customers", customers, writers, func(ctx context.Context, i int) error {
		err := d.runCustomer(ctx, visits)
		if err == nil {
			done.Add(int64(visits))
		}
		if err == nil && i%sealEvery == sealEvery-1 {
			one.Lock()
			defer one.Unlock()
			err = seals.Seal(ctx)
		}
		return err
	})
	stop()
	beside.Wait()
	if err == nil {
		err = errors.Join(d.tickUntilIdle(ctx), seals.Seal(ctx))
	}
	return int(done.Load()), err
}

// beginLog replaces the Raft log by one that starts after the state, as a restore does.
func beginLog(data, of, node string, s *state.State) error {
	dir := filepath.Join(data, "raft")
	if err := cmp.Or(s.Sync(), os.RemoveAll(dir)); err != nil {
		return err
	}
	c := cluster.Config{Dir: dir, Cluster: of, ID: node, State: s, Log: slog.New(slog.DiscardHandler)}
	return cluster.Restore(c, func(*state.State) ([]*command.Command, error) { return nil, nil })
}

func newDecider(m *Direct, node string, k *keys.Store, blobs addBlob, by Owner, outcome string) (*decider, error) {
	file, err := assets.DefaultPack.Bytes()
	if err != nil {
		return nil, err
	}
	p, err := pack.Open(file)
	if err != nil {
		return nil, err
	}
	var like string
	if by == (Owner{}) {
		err = m.State.View(func(v *state.View) (err error) {
			by, like, err = firstSession(v)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	d := &decider{Direct: m, model: p.Calibration.Match.EmbeddingID, outcome: outcome, addBlob: blobs,
		acts:   &proposal.Proposer{Node: node, Cluster: m, Now: time.Now, Rand: rand.Reader},
		caller: access.Caller{Tenant: by.Tenant, Client: by.Client, Authn: access.ByKey}}
	var wrapped []byte
	err = m.State.View(func(v *state.View) error {
		row, err := v.Tenant(by.Tenant)
		if err == nil {
			wrapped = row.Key
		}
		return err
	})
	if err == nil {
		d.key, err = k.Tenant(by.Tenant, wrapped)
	}
	if err == nil && like != "" {
		err = m.State.View(func(v *state.View) error { return d.loadSample(v, like) })
	}
	if err != nil {
		return nil, err
	}
	d.tellers.New = func() any {
		var seed [32]byte
		_, _ = rand.Read(seed[:]) // it never fails
		return NewGenerator(d.acts, mathrand.NewChaCha8(seed), time.Now())
	}
	return d, nil
}

// tickUntilIdle also does the work that is due, such as discarding selfies.
func (d *decider) tickUntilIdle(ctx context.Context) (err error) {
	for due := true; due && err == nil; {
		err = errors.Join(Tick(ctx, d.acts), d.State.View(func(v *state.View) error { due = v.HasDueWork(time.Now().UnixNano()); return nil }))
	}
	return err
}

// runCustomer verifies a new customer, and re-authenticates them on each further visit.
func (d *decider) runCustomer(ctx context.Context, visits int) error {
	person := id.New(id.Subject, time.Now(), rand.Reader)
	u, wrapped, err := d.key.NewSubject(person)
	for kind := state.KindIdentity; visits > 0 && err == nil; kind, visits = state.KindReauthentication, visits-1 {
		err = d.runSession(ctx, kind, person, u, wrapped)
	}
	return err
}

// runSession takes a session from creation to its decision. That of an identity verification enrols its face.
func (d *decider) runSession(ctx context.Context, kind, person string, u *keys.Subject, wrapped []byte) (err error) {
	t := d.tellers.Get().(*Generator)
	defer d.tellers.Put(t)
	now := time.Now()
	one, discard := id.New(id.Session, now, rand.Reader), kind == state.KindReauthentication
	caller := d.caller
	caller.Request, caller.Route = d.acts.NewID(id.Request), "POST /v1/verifications"
	about := func(c access.Caller, a audit.Action, facts map[string]string) *command.Event {
		e := proposal.Event(c, a, "session", one)
		e.Subject, e.Facts = person, facts
		return e
	}
	do := func(c access.Caller, of command.Type, p proto.Message, events ...*command.Event) {
		if err == nil {
			_, err = d.acts.Propose(ctx, c, of, p, nil, events...)
		}
	}
	ttl := 30 * time.Minute
	do(caller, command.Type_CREATE_SESSION, &command.CreateSession{
		Session: &command.Session{Id: one, Tenant: caller.Tenant, Kind: kind, CreatedBy: caller.Client,
			CreatedNs: now.UnixNano(), ExpiresNs: now.Add(ttl).UnixNano(), TtlNs: int64(ttl),
			Consent: &command.Consent{TextVersion: "2026-03", GivenAtNs: now.UnixNano(), Channel: "branch"}},
		Subject: &command.Subject{Id: person, Tenant: caller.Tenant, Key: wrapped, CreatedNs: now.UnixNano()},
	}, about(caller, audit.SessionCreate, nil),
		about(caller, audit.ConsentRecord, map[string]string{"channel": "branch", "given_at": now.UTC().Format(time.RFC3339), "text_version": "2026-03"}))
	for _, slot := range state.RequiredSlots(kind) {
		name := t.Bytes(32)
		if err == nil && !discard {
			name, err = d.addBlob(name)
		}
		e := t.Evidence(caller, &Verified{Session: one, Subject: person}, slot)
		e.ObjectSha256 = name
		do(caller, command.Type_ADD_EVIDENCE, &command.AddEvidence{Session: one, Evidence: &command.Evidence{Id: e.ObjectId, Slot: slot, Class: "image/jpeg",
			Blob: hex.EncodeToString(name), Stored: linkSize, Size: linkSize, AddedNs: now.UnixNano(), Request: t.Bytes(32)}}, e)
	}
	do(caller, command.Type_SUBMIT, &command.Submit{Session: one, Node: d.acts.Node}, about(caller, audit.SessionSubmit, nil))
	if err != nil {
		return err
	}
	made, err := d.decision(t, u, one)
	if err != nil {
		return err
	}
	if discard {
		made.Template, made.DiscardSelfie = nil, true
	}
	node := access.Caller{Tenant: caller.Tenant}
	events := t.Decided(true, func(a audit.Action, facts map[string]string) *command.Event { return about(node, a, facts) })
	t.Told++
	opened := t.Bytes(openingBytes)
	if events[0].Openings, err = u.Seal(keys.FieldLocation{Table: "openings", Field: string(audit.DocumentProcess), Row: one, Version: 1}, opened); err != nil {
		return err
	}
	do(node, command.Type_COMPLETE, made, events...)
	return err
}

// filler returns a text that compresses to about n bytes.
func filler(t *Generator, n int) string { return base64.StdEncoding.EncodeToString(t.Bytes(n)) }

// decision builds a decision with its result and its template.
func (d *decider) decision(t *Generator, u *keys.Subject, one string) (*command.Complete, error) {
	const around = 100 // bytes beside the filler, with its code table
	reason := records.Reason{Rule: "specimen", Signal: "face.match", Outcome: d.outcome, Text: filler(t, SummaryBytes-around)}
	var summary any = records.Decision{Outcome: d.outcome, Reasons: []records.Reason{reason}, Rules: t.Policy}
	var detail any = map[string]string{"filler": filler(t, DetailBytes-around/2)}
	if d.sample != nil {
		summary = d.sample.summary
		detail = d.sample.newDetail()
	}
	vector := make([]float32, rig.Dimension)
	var sum float64
	for i := range vector {
		v := t.Random.NormFloat64()
		vector[i], sum = float32(v), sum+v*v
	}
	for i := range vector {
		vector[i] /= float32(math.Sqrt(sum))
	}
	// nobody is searched for here
	c := &command.Complete{Session: one, Attempt: 1, Outcome: d.outcome, Reasons: []string{"score"}, Searched: math.MaxUint64,
		SearchedApplicants: math.MaxUint64,
		Result:             &command.Result{Session: one, Rules: t.Policy}, Template: &command.Template{Session: one, Model: d.model}}
	if d.outcome == state.InReview {
		c.Reasons = []string{"match.doubtful"}
		c.Triage = &command.Triage{Priority: 3, WithinNs: int64(4 * time.Hour), Desk: state.QueueReview} // as in package ruleset
	}
	at := func(field string) keys.FieldLocation {
		return keys.FieldLocation{Table: "results", Field: field, Row: one, Version: 1}
	}
	b := proposal.Backend{Proposer: d.acts, State: d.State}
	var err error
	if c.Result.Summary, err = b.SealCompact(u, at("summary"), summary); err != nil {
		return nil, err
	}
	if c.Result.Detail, err = b.SealCompact(u, at("detail"), detail); err != nil {
		return nil, err
	}
	if c.Identity, err = screening.SealIdentities(u, one, match.Query{Names: []string{filler(t, 40)}}); err != nil {
		return nil, err
	}
	c.Template.Means = []*command.Mean{{Model: d.model}} // or the leader would read every picture for one
	c.Template.Sealed, err = u.Seal(faces.TemplatePlace(d.model, one), faces.EncodeVector(vector))
	return c, err
}

// links creates picture files as hard links to one small file.
type links struct {
	dir string

	mu    sync.Mutex
	first string
	n     int
}

const (
	linkSize = 64
	// linksPerFile limits the links to one file. ext4 allows 65,000.
	linksPerFile = 60_000
)

func (l *links) add(name []byte) ([]byte, error) {
	path, err := blobPath(l.dir, name)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	first := l.first
	if l.n%linksPerFile == 0 {
		l.first, first = path, ""
	}
	l.n++
	l.mu.Unlock()
	if first == "" {
		return name, os.WriteFile(path, Bytes(linkSize), 0o600)
	}
	for {
		err := os.Link(first, path)
		if !errors.Is(err, os.ErrNotExist) { // the first is still being created
			return name, err
		}
		time.Sleep(time.Millisecond)
	}
}
