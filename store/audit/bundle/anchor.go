package bundle

import (
	"encoding/json"
	"fmt"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

// maxAnchorLine is the maximum length of an anchor line: the leaf (JSON escaping at most doubles it), a proof
// of 53 hashes with quotes and commas, and the keys.
const maxAnchorLine = 2*audit.MaxLeaf + 53*(hashLine+2) + 64

// Anchor is a leaf of the system log that records the size and root of a tenant's log, together with its
// inclusion proof.
type Anchor struct {
	Leaf   []byte      // verbatim from the system log
	Seq    int64       // position in the system log
	Hashes []tlog.Hash // inclusion proof against system/checkpoint-end
}

// anchorLine is a line of system/anchors.jsonl.
type anchorLine struct {
	Hashes []tlog.Hash `json:"hashes"`
	Leaf   string      `json:"leaf"`
	Seq    int64       `json:"seq"`
}

func (l *anchorLine) encode() []byte {
	b := []byte(`{"hashes":[`)
	for i, h := range l.Hashes {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(append(b, '"'), h.String()...), '"')
	}
	b = appendText(append(b, `],"leaf":`...), l.Leaf)
	return append(strconv.AppendInt(append(b, `,"seq":`...), l.Seq, 10), '}')
}

func (a *Anchor) encode() []byte {
	return append((&anchorLine{a.Hashes, string(a.Leaf), a.Seq}).encode(), '\n')
}

func parseAnchor(b []byte) (*Anchor, error) {
	if len(b) > maxAnchorLine {
		return nil, fmt.Errorf("%w: anchor line too long (%d bytes, limit %d)", errFormat, len(b), maxAnchorLine)
	}
	l, err := parseLine(b, (*anchorLine).encode)
	if err != nil {
		return nil, err
	}
	return &Anchor{[]byte(l.Leaf), l.Seq, l.Hashes}, nil
}

// anchoredHead is the tree size and root that an anchor records.
type anchoredHead struct {
	size int64
	root tlog.Hash
}

// verify checks that the leaf is in the system log and anchors the log origin.
func (a *Anchor) verify(system *audit.Checkpoint, origin string) (anchoredHead, error) {
	if err := audit.VerifyInclusion(a.Leaf, a.Seq, system.Size, a.Hashes, system.Root); err != nil {
		return anchoredHead{}, err
	}
	l, err := audit.DecodeLeaf(a.Leaf)
	if err != nil {
		return anchoredHead{}, err
	}
	_, tenant, _, err := audit.ParseOrigin(origin)
	if err != nil {
		return anchoredHead{}, err
	}
	if l.Log != system.Origin || l.Seq != a.Seq || l.Action != audit.AuditAnchor || l.Object.Type != "log" ||
		l.Object.ID != tenant || l.Data["origin"] != origin {
		return anchoredHead{}, fmt.Errorf("%w: leaf %d of %s is not an anchor of %s", errFormat, a.Seq, system.Origin, origin)
	}
	size, _ := l.Data["size"].(string)
	n, err := strconv.ParseInt(size, 10, 64)
	if err != nil || n < 0 || n > audit.MaxSize || strconv.FormatInt(n, 10) != size {
		return anchoredHead{}, fmt.Errorf("%w: invalid tree size %.40q", errFormat, size)
	}
	text, _ := l.Data["root"].(string)
	root, err := tlog.ParseHash(text)
	if err != nil || root.String() != text {
		return anchoredHead{}, fmt.Errorf("%w: invalid root hash %.60q", errFormat, text)
	}
	return anchoredHead{n, root}, nil
}

// Key is a log's public key, as listed in keys.jsonl. It is informational and never trusted.
type Key struct {
	VKey string `json:"vkey"` // verifier key, in the syntax of a policy file
}

func (k Key) encode() ([]byte, error) {
	b, err := json.Marshal(k)
	return append(b, '\n'), err
}

// erasureLine returns the line of erasures.jsonl for l.
func erasureLine(l *audit.Leaf) []byte {
	b := appendText([]byte(`{"action":`), string(l.Action))
	b = strconv.AppendInt(append(b, `,"seq":`...), l.Seq, 10)
	b = appendText(append(b, `,"subject_ref":`...), l.SubjectRef)
	return append(appendText(append(b, `,"ts":`...), l.TS.String()), '}', '\n')
}

func isErasure(a audit.Action) bool {
	return a == audit.SubjectEraseRequest || a == audit.SubjectEraseRestrict || a == audit.SubjectEraseFinalise
}

// anchorOrderChecker checks that a bundle has the anchors that the format requires: in order, one per 65,536
// leaves, and one that covers the whole range.
type anchorOrderChecker struct {
	m         *manifest
	any       bool
	seq, size int64 // position and tree size of the previous anchor
}

func newAnchorOrderChecker(m *manifest) anchorOrderChecker { return anchorOrderChecker{m: m} }

func (o *anchorOrderChecker) checkNext(seq, size int64) error {
	m := o.m
	wrong := ""
	switch {
	case o.any && (seq <= o.seq || size <= o.size):
		wrong = "out of order"
	case o.any && o.size >= m.To:
		wrong = "an earlier anchor already covers the range"
	case o.any && size <= m.To && (size-1)/chunk == (o.size-1)/chunk:
		wrong = "second anchor within the same 65,536 leaves"
	case size < m.From || size == m.From && m.To > m.From || seq+1 < m.System.From:
		wrong = "position is before the start of the range"
	}
	if wrong != "" {
		return fmt.Errorf("%w: anchor of size %d: %s", errFormat, size, wrong)
	}
	o.any, o.seq, o.size = true, seq, size
	return nil
}

// checkComplete is called after the last anchor. It returns an error if an anchor is missing.
func (o *anchorOrderChecker) checkComplete() error {
	switch {
	case !o.any && o.m.To == 0: // a log without leaves was never anchored
		return nil
	case !o.any || o.size < o.m.To:
		return fmt.Errorf("%w: no anchor covers all %d leaves: the last anchor has size %d", errFormat, o.m.To, o.size)
	case o.seq+1 != o.m.System.To:
		return fmt.Errorf("%w: the system checkpoint of size %d does not end with the last anchor (leaf %d)", errFormat, o.m.System.To, o.seq)
	}
	return nil
}
