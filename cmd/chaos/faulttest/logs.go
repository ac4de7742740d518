package faulttest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/transparency-dev/merkle/compact"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

const (
	pageSize = 200 // the API's maximum page size
	// proofs is the number of earlier checkpoints for which each node must prove consistency, unless all are checked.
	proofs = 8
)

// log is an independent copy of an audit log: every leaf that was read, and every checkpoint that was received.
// It hashes them with another implementation than the product's.
type log struct {
	*checker
	name     api.Log
	key      note.Verifier // the initial key, or a successor that it vouched for
	received [][]byte      // checkpoints that clients got since the last check

	leaves    [][]byte // hashes
	tree      *compact.Range
	roots     [][]byte // by the size of the tree
	heads     []head
	mono      audit.Time
	events    map[event]int
	creations int             // of sessions
	faces     map[string]bool // customers with an enrolled face
}

// event identifies an action on an object.
type event struct {
	action audit.Action
	object string
}

// head is a signed checkpoint of a log.
type head struct {
	*audit.Checkpoint
	signed []byte
	keys   []uint32 // hashes of the signing keys
}

func newLog(c *checker, name api.Log) *log {
	return &log{checker: c, name: name, tree: (&compact.RangeFactory{Hash: rfc6962.DefaultHasher.HashChildren}).NewEmptyRange(0),
		roots: [][]byte{rfc6962.DefaultHasher.EmptyRoot()}, events: map[event]int{}, faces: map[string]bool{}}
}

// reader returns the client of a node that may read the log.
func (l *log) reader(t target) *client.Client {
	if l.name == api.LogSystem {
		return t.admin
	}
	return t.branch
}

func (l *log) fetchKey(ctx context.Context, t target) (note.Verifier, error) {
	text, err := l.reader(t).AuditKey(ctx, l.name)
	if err != nil {
		return nil, err
	}
	return note.NewVerifier(strings.TrimSpace(text))
}

// trustKeys takes the keys that the audit logs have now, before any fault.
func (c *checker) trustKeys(ctx context.Context) (err error) {
	if c.tenant.key, err = c.tenant.fetchKey(ctx, c.targets[0]); err == nil {
		c.system.key, err = c.system.fetchKey(ctx, c.targets[0])
	}
	return err
}

// open verifies a checkpoint, which must be signed by the known key.
func (l *log) open(signed []byte) (h head, err error) {
	if h.Checkpoint, err = audit.VerifyCheckpoint(signed, l.key.Name(), note.VerifierList(l.key)); err == nil {
		_, err = note.Open(signed, note.VerifierList(l.key)) // without the product's code
	}
	if err != nil {
		l.found(Fork, "a checkpoint of %s: %v", l.key.Name(), err)
	}
	h.signed, h.keys = signed, signers(signed)
	slices.Sort(h.keys)
	return h, err
}

// signers returns the hashes of the log's own keys that signed a checkpoint, without verifying them.
func signers(signed []byte) (all []uint32) {
	_, err := note.Open(signed, nil)
	if n := (*note.UnverifiedNoteError)(nil); errors.As(err, &n) {
		log, _, _ := strings.Cut(n.Note.Text, "\n")
		for _, s := range n.Note.UnverifiedSigs {
			if s.Name == log {
				all = append(all, s.Hash)
			}
		}
	}
	return all
}

// follow reads the new leaves from one node, and verifies all nodes and checkpoints against them.
func (l *log) follow(ctx context.Context, all bool) error {
	heads, err := l.waitForEqualHeads(ctx)
	if err != nil {
		return fmt.Errorf("the audit log %s: %w", l.key.Name(), err)
	}
	at := rand.IntN(len(heads))
	source, h := l.targets[at], heads[at]
	for i, other := range heads {
		if len(other.keys) != l.signers || !slices.Equal(other.keys, h.keys) {
			l.found(Keys, "%s: %d should sign, on %s those of %08x do, on %s those of %08x",
				l.key.Name(), l.signers, source.name, h.keys, l.targets[i].name, other.keys)
		}
		if other.Size != h.Size || other.Root != h.Root {
			l.found(Fork, "%s signs %q and %s signs %q", source.name, h.signed, l.targets[i].name, other.signed)
		}
	}
	var news []head
	for _, signed := range l.received { // before the key changes
		if received, err := l.open(signed); err == nil {
			news = append(news, received)
		}
	}
	l.received = nil
	if err := l.adoptKey(ctx, source, h); err != nil {
		l.found(Keys, "%s: %v", source.name, err)
	}
	from := len(l.leaves)
	if h.Size < int64(from) {
		l.found(Fork, "%s had %d events and %s shows %d", l.key.Name(), from, source.name, h.Size)
		return nil
	}
	if err := l.extend(ctx, source, h.Size); err != nil {
		return err
	}
	for _, n := range append(news, h) {
		if n.Size > h.Size || !bytes.Equal(n.Root[:], l.roots[n.Size]) {
			l.found(Fork, "%s: the root %v was signed for %d events, and its %d events do not give that", l.key.Name(), n.Root, n.Size, h.Size)
			return nil
		}
		l.heads = append(l.heads, n)
		l.tally.Checkpoints++
	}
	return l.onEach(func(t target) error {
		return errors.Join(l.compareLeaves(ctx, t, from), l.checkConsistency(ctx, t, h, all))
	})
}

// adoptKey switches to a new key, which must sign alongside the known one.
func (l *log) adoptKey(ctx context.Context, t target, h head) error {
	fresh, err := l.fetchKey(ctx, t)
	if err != nil || fresh.KeyHash() == l.key.KeyHash() {
		return err
	}
	n, err := note.Open(h.signed, note.VerifierList(l.key, fresh))
	if err != nil {
		return err
	}
	if len(n.Sigs) != 2 {
		return fmt.Errorf("the key %08x of %s does not sign beside %08x", fresh.KeyHash(), l.key.Name(), l.key.KeyHash())
	}
	l.key = fresh
	return nil
}

// waitForEqualHeads waits until all nodes serve checkpoints of one size with the right number of signers.
func (l *log) waitForEqualHeads(ctx context.Context) ([]head, error) {
	for end := time.Now().Add(quietTime); ; {
		heads := make([]head, len(l.targets))
		equal := true
		for i, t := range l.targets {
			signed, err := l.reader(t).Checkpoint(ctx, l.name)
			if err == nil {
				heads[i], err = l.open(signed)
			}
			if err != nil {
				return nil, err
			}
			equal = equal && heads[i].Size == heads[0].Size && len(heads[i].keys) == l.signers
		}
		if equal || time.Now().After(end) { // the caller reports unequal heads as a fork or a key mismatch
			return heads, nil
		}
		if !process.Sleep(ctx, look) {
			return nil, ctx.Err()
		}
	}
}

// page returns a page of leaves in the form that was hashed.
func (l *log) page(ctx context.Context, t target, from, to int) (leaves [][]byte, err error) {
	page, err := l.reader(t).AuditEvents(ctx, l.name, int64(from), min(pageSize, to-from))
	if err != nil {
		return nil, err
	}
	if len(page.Events) == 0 {
		return nil, fmt.Errorf("log %s has %d events by its checkpoint and shows none from %d on", l.key.Name(), to, from)
	}
	for _, e := range page.Events {
		// RFC 8785, which DecodeLeaf checks: the names are ASCII, so Go sorts them as the standard does.
		var b bytes.Buffer
		j := json.NewEncoder(&b)
		j.SetEscapeHTML(false)
		if err := j.Encode(e); err != nil {
			return nil, err
		}
		leaves = append(leaves, bytes.TrimSuffix(b.Bytes(), []byte("\n")))
	}
	return leaves, nil
}

// extend reads leaves from a node until the copy has the given size.
func (l *log) extend(ctx context.Context, t target, size int64) error {
	for len(l.leaves) < int(size) {
		page, err := l.page(ctx, t, len(l.leaves), int(size))
		if err != nil {
			return err
		}
		for _, b := range page {
			if err := l.add(b); err != nil {
				return fmt.Errorf("event %d of %s: %w", len(l.leaves), l.key.Name(), err)
			}
		}
	}
	return nil
}

func (l *log) add(b []byte) error {
	leaf, err := audit.DecodeLeaf(b)
	if err != nil {
		return err
	}
	if leaf.Seq != int64(len(l.leaves)) || leaf.Log != l.key.Name() || leaf.TSMono < l.mono {
		l.found(Fork, "event %d of %s is %d of %s, at %v after %v", len(l.leaves), l.key.Name(), leaf.Seq, leaf.Log, leaf.TSMono, l.mono)
	}
	hash := rfc6962.DefaultHasher.HashLeaf(b)
	if err := l.tree.Append(hash, nil); err != nil {
		return err
	}
	root, err := l.tree.GetRootHash(nil)
	l.leaves, l.roots, l.mono = append(l.leaves, hash), append(l.roots, root), leaf.TSMono
	l.tally.Events++
	l.events[event{leaf.Action, leaf.Object.ID}]++
	if leaf.Action == audit.SessionCreate {
		l.creations++
	}
	l.trackFace(leaf)
	return err
}

// trackFace tracks which customers have an enrolled face. All selfies of a run show one person, and each
// session has a different name. While one customer has the face, nobody else may be approved with it,
// regardless of kills and of how close two decisions are. A person who was not approved is not a customer,
// and blocks nobody once the customer is erased.
func (l *log) trackFace(leaf *audit.Leaf) {
	switch leaf.Action {
	case audit.DecisionMake:
		others := len(l.faces)
		if l.faces[leaf.SubjectRef] {
			others--
		}
		approved := leaf.Data["outcome"] == string(api.SessionStateApproved)
		switch {
		case approved && others > 0:
			l.found(Missed, "session %s was approved, and %d other customers had the face", leaf.Object.ID, others)
		case others > 0:
			l.tally.Duplicates++
		}
		if approved {
			l.faces[leaf.SubjectRef] = true
		}
	case audit.SubjectEraseRestrict:
		delete(l.faces, leaf.SubjectRef)
	}
}

// compareLeaves checks that a node serves the same last events as the copy has, of those since from.
func (l *log) compareLeaves(ctx context.Context, t target, from int) error {
	if from = max(from, len(l.leaves)-pageSize); from == len(l.leaves) {
		return nil
	}
	page, err := l.page(ctx, t, from, len(l.leaves))
	for i, leaf := range page {
		if !bytes.Equal(rfc6962.DefaultHasher.HashLeaf(leaf), l.leaves[from+i]) {
			l.found(Fork, "%s shows another event %d of %s", t.name, from+i, l.key.Name())
			break
		}
	}
	return err
}

// checkConsistency has a node prove that earlier checkpoints are consistent with the current one, and verifies the
// proofs with the product's implementation and an independent one.
func (l *log) checkConsistency(ctx context.Context, t target, h head, all bool) error {
	order := rand.Perm(len(l.heads))
	if !all {
		order = order[:min(proofs, len(order))]
	}
	for _, i := range order {
		old := l.heads[i]
		shown, err := l.reader(t).Consistency(ctx, l.name, old.Size, h.Size)
		if err != nil {
			return err
		}
		var ours []tlog.Hash
		var theirs [][]byte
		for _, text := range shown.Hashes {
			hash, err := tlog.ParseHash(text)
			if err != nil {
				return err
			}
			ours, theirs = append(ours, hash), append(theirs, hash[:])
		}
		err = errors.Join(audit.VerifyConsistency(old.Size, h.Size, ours, old.Root, h.Root),
			proof.VerifyConsistency(rfc6962.DefaultHasher, uint64(old.Size), uint64(h.Size), theirs, old.Root[:], h.Root[:]))
		if err != nil {
			l.found(Fork, "%s: %s from %d to %d: %v", t.name, l.key.Name(), old.Size, h.Size, err)
		}
	}
	return nil
}

// auditor is what an auditor keeps from one bundle to the next.
type auditor struct {
	policy *trust.Policy // as first returned by the node
	memory trust.AuditorState
	from   int64
}

// verifyBundle fetches a bundle of the new events, and verifies that it continues the earlier bundles.
func (c *checker) verifyBundle(ctx context.Context) error {
	a, n := c.auditor, c.targets[0].branch
	if a.policy == nil {
		b, err := n.AuditTrust(ctx)
		if err != nil {
			return err
		}
		if a.policy, err = trust.ParsePolicy(b); err != nil {
			return err
		}
	}
	nonce := fmt.Sprint("bundle-number-", c.tally.Bundles+1)
	var b bytes.Buffer
	if err := n.ExportAudit(ctx, api.AuditRange{From: &a.from, Nonce: &nonce}, "", &b, nil); err != nil {
		return err
	}
	now := time.Now()
	v, err := bundle.Verify(ctx, &b, bundle.Options{Policy: a.policy, State: &a.memory, Nonce: nonce, Now: now})
	if err != nil {
		return err
	}
	if !v.Good {
		c.found(Fork, "a bundle from event %d on: %d %s: %s", a.from, v.Code, v.Finding.Step, v.Finding.Detail)
		return nil
	}
	a.from = v.To
	c.tally.Bundles++
	return v.UpdateState(&a.memory, now)
}
