// Package eventlog keeps the rows of the audit logs: it appends events, anchors and seals the logs, and reads and checks
// them. Only it writes their heads, leaves, hashes and cosignatures. It must never change a leaf that it has written.
package eventlog

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// LogOf returns the name of the command's audit log.
func LogOf(a *rule.Context) string {
	if a.Tenant == "" {
		return audit.System
	}
	return a.Tenant
}

// Append appends an event to a log, and returns its position there.
func Append(a *rule.Context, log string, e *command.Event) (uint64, error) {
	test, err := a.IsTestLog(log)
	if err != nil {
		return 0, err
	}
	log = ResolveLogRow(a, log)
	head, err := db.Load[command.Head](a, table.Heads, table.Key(log))
	if errors.Is(err, db.ErrNotFound) {
		head, err = &command.Head{}, nil
	}
	if err != nil {
		return 0, err
	}
	name, err := sharedOrigin(a, log)
	if err != nil {
		return 0, err
	}
	seq := head.Size
	advanceHead(head, audit.Action(e.Action), audit.Time(a.ProposedAtNs))
	leaf, err := encodeLeaf(a, name, seq, head.TsMonoNs, e, test)
	if err != nil {
		return 0, err
	}
	if err := putLeaf(&a.Tx, log, seq, leaf); err != nil {
		return 0, fmt.Errorf("%w: cannot append to audit log %s: %v", db.ErrUnusable, log, err)
	}
	known, err := a.IsLiveSubject(e.Subject)
	if err != nil {
		return 0, err
	}
	if len(e.Openings) > 0 && known { // keep nothing about an erased person
		a.Put(table.Openings, table.Key(a.Tenant, e.Subject, log, table.Uint64Key(seq)), e.Openings)
	}
	return seq, a.Store(table.Heads, table.Key(log), head)
}

// putLeaf writes a leaf, and the hashes that it completes.
func putLeaf(t *db.Tx, log string, seq uint64, leaf []byte) error {
	added, first, err := audit.Append(int64(seq), leaf, newRowHashes(t, log))
	if err != nil {
		return err
	}
	t.Put(table.Leaves, table.Key(log, table.Uint64Key(seq)), leaf)
	for i, h := range added {
		t.Put(table.Hashes, table.Key(log, table.Uint64Key(uint64(first)+uint64(i))), h[:])
	}
	return nil
}

// AppendImported appends a leaf that another cluster has written to an imported log. decoded is its content.
func AppendImported(t *db.Tx, log string, leaf []byte, decoded *audit.Leaf) error {
	head, err := db.LoadOptional[command.Head](t, table.Heads, table.Key(log))
	if err != nil {
		return err
	}
	if err := putLeaf(t, log, head.GetSize(), bytes.Clone(leaf)); err != nil {
		return err
	}
	head = cmp.Or(head, &command.Head{})
	advanceHead(head, decoded.Action, decoded.TSMono)
	return t.Store(table.Heads, table.Key(log), head)
}

// advanceHead counts one more leaf of a log.
func advanceHead(head *command.Head, action audit.Action, ts audit.Time) {
	if action == audit.TimeReset {
		head.TimeResets = append(head.TimeResets, int64(head.Size))
	}
	head.Size++
	head.TsMonoNs = int64(audit.NextMono(audit.Time(head.TsMonoNs), action, ts))
}

func encodeLeaf(a *rule.Context, log string, seq uint64, mono int64, e *command.Event, test bool) ([]byte, error) {
	if !audit.Action(e.Action).Valid() {
		return nil, fmt.Errorf("%w: action %.40q", command.ErrUnknown, e.Action)
	}
	l := audit.Leaf{
		V:          audit.LeafVersion,
		Seq:        int64(seq),
		Log:        log,
		ID:         e.Id,
		TS:         audit.Time(a.ProposedAtNs),
		TSMono:     audit.Time(mono),
		Node:       a.Proposer,
		Term:       a.Term,
		Index:      a.Index,
		Actor:      audit.Actor{Type: a.Actor.GetType(), ID: a.Actor.GetId(), Authn: a.Actor.GetAuthn()},
		Action:     audit.Action(e.Action),
		Object:     audit.Object{Type: e.ObjectType, ID: e.ObjectId, SHA256: hex.EncodeToString(e.ObjectSha256)},
		SubjectRef: e.Subject,
		Result:     audit.Result(e.Result),
		Reason:     e.Reason,
		Req:        audit.Request{RequestID: e.RequestId, Route: e.Route, PolicyVersion: e.PolicyVersion, Models: e.Models},
	}
	if len(e.Commitments) > 0 {
		l.PII = make(map[string]audit.Commitment, len(e.Commitments))
	}
	for field, c := range e.Commitments {
		if len(c) != 32 {
			return nil, rule.Refuse(rule.LeafRefused)
		}
		l.PII[field] = audit.Commitment(c)
	}
	trial := rule.IsTrial(a)
	if len(e.Facts) > 0 || test || trial {
		l.Data = make(map[string]any, len(e.Facts)+1)
	}
	for name, v := range e.Facts {
		l.Data[name] = v
	}
	if test { // so that it cannot be mistaken for a real verification
		l.Data["test"] = true
	}
	if trial {
		l.Data["trial"] = true
	}
	b, err := l.Encode()
	if err != nil { // the proposer's event is not a valid leaf
		return nil, rule.Refuse(rule.LeafRefused)
	}
	return b, nil
}

// Anchor anchors one log of a tenant, the n-th of this entry, if it has grown.
func Anchor(a *rule.Context, tenant, log string, closed bool, n uint64) error {
	head, err := db.Load[command.Head](a, table.Heads, table.Key(log))
	if errors.Is(err, db.ErrNotFound) || (err == nil && head.Size == head.Anchored) {
		return nil
	}
	if err != nil {
		return err
	}
	root, err := audit.Root(int64(head.Size), newRowHashes(a, log))
	if err != nil {
		return fmt.Errorf("%w: cannot compute the root of audit log %s: %v", db.ErrUnusable, log, err)
	}
	name, err := LogOrigin(a, log)
	if err != nil {
		return err
	}
	seq, err := Append(a, audit.System, &command.Event{
		Id:         a.DeriveEventID(n),
		Action:     string(audit.AuditAnchor),
		ObjectType: "log",
		ObjectId:   tenant,
		Result:     string(audit.OK),
		Facts:      map[string]string{"origin": name, "size": strconv.FormatUint(head.Size, 10), "root": root.String()},
	})
	if err != nil {
		return err
	}
	head.Anchored = head.Size
	if closed {
		head.AnchorEpoch, head.AnchorSeq = db.MetaUint64(a, table.MetaEpoch), seq
	}
	return a.Store(table.Heads, table.Key(log), head)
}

// rowHashes reads the hashes of one log that are stored in the state.
type rowHashes struct {
	r   db.Reader
	log string
}

func newRowHashes(r db.Reader, log string) rowHashes { return rowHashes{r, log} }

// Hash returns the hash at a stored index (see tlog.StoredHashIndex).
func (h rowHashes) Hash(index int64) (tlog.Hash, error) {
	b := h.r.Get(table.Hashes, table.Key(h.log, table.Uint64Key(uint64(index))))
	if len(b) != tlog.HashSize {
		return tlog.Hash{}, fmt.Errorf("%w: hash %d of log %s is missing", db.ErrUnusable, index, h.log)
	}
	return tlog.Hash(b), nil
}
