package bundle

import (
	"bufio"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"gatehouse/store/audit"
)

// maxClockAhead is how far a leaf's time may be ahead of the auditor's clock, which may be badly set or in
// another time zone.
const maxClockAhead = 24 * time.Hour

// checkEntries checks each leaf of an entries member against its position.
func (c *verifier) checkEntries(s memberSpec, r io.Reader) error {
	if c.next != s.first {
		c.reportMissing(c.next, s.first)
	}
	const readBuffer = 256 << 10 // more than a leaf
	lines := bufio.NewReaderSize(r, readBuffer)
	for seq, end := s.first, s.first+s.leaves; ; seq++ {
		line, err := lines.ReadSlice('\n')
		if err == io.EOF && len(line) == 0 {
			if seq < end {
				c.reportMissing(seq, end)
			}
			return nil
		}
		if err != nil && err != io.EOF && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		if seq == end {
			c.incomplete = true
			c.addFinding(stepOrder, CodeOrder, &seq, "there are more records than the %d of %s", s.leaves, s.name)
			return nil
		}
		if err != nil || len(line) > audit.MaxLeaf+1 {
			c.addFinding(stepForm, CodeAltered, &seq, "record %d is too long, or is cut off", seq)
			for err == bufio.ErrBufferFull { // skip the rest of the line
				_, err = lines.ReadSlice('\n')
			}
			if err != nil && err != io.EOF {
				return err
			}
			line = []byte{'\n'} // a placeholder whose hash matches nothing signed
		}
		c.checkLeaf(seq, line[:len(line)-1])
	}
}

// reportMissing records that leaves are missing from seq up to end.
func (c *verifier) reportMissing(seq, end int64) {
	c.incomplete, c.next = true, end
	c.addFinding(stepOrder, CodeOrder, &seq, "record %d, or one between it and %d, is missing", seq, end-1)
}

// checkLeaf checks the leaf at position seq.
func (c *verifier) checkLeaf(seq int64, b []byte) {
	c.v.Leaves++
	c.next = seq + 1
	if !c.incomplete {
		c.tree.append(b)
		c.compareAnchors()
	}
	l, err := audit.DecodeLeaf(b)
	if err != nil {
		c.addFinding(stepForm, CodeAltered, &seq, "record %d: %s", seq, err)
		return
	}
	switch {
	case l.Log != c.m.Origin:
		c.addFinding(stepOrder, CodeOrder, &seq, "record %d was replaced by one from log %s", seq, l.Log)
	case l.Seq > seq:
		c.addFinding(stepOrder, CodeOrder, &seq, "record %d is missing here: record %d is in its place", seq, l.Seq)
	case l.Seq < seq:
		c.addFinding(stepOrder, CodeOrder, &seq, "record %d is in the place of record %d", l.Seq, seq)
	}
	if !l.Action.Valid() {
		if c.v.Unknown++; c.v.Unknown == 1 {
			c.unknown = fmt.Sprintf("%s, event %d", l.Action, seq)
		}
	}
	if seq == 0 {
		c.v.start = parseEpochStart(c.m.Origin, l)
	}
	c.checkTime(seq, l)
	c.v.countDecision(l)
	if c.observe != nil {
		c.observe(l)
	}
	if c.m.Challenge != nil && seq == *c.m.Challenge && recordsNonce(l, c.m.Nonce) {
		c.fresh = true
	}
	if isErasure(l.Action) {
		line := erasureLine(l)
		c.v.Erasures++
		c.v.countLinked(l)
		c.erasures.sum.Write(line)
		c.erasures.size += int64(len(line))
	}
	if c.disclosures && !c.commitments.add(seq, l.PII) {
		c.addFinding(stepDisclosures, CodeDisclosure, &seq, "there are more than %d personal values in a bundle with disclosures", maxCommitments)
	}
}

// timeTracker tracks ts_mono across leaves.
type timeTracker struct {
	known  bool // whether latest is initialised
	latest audit.Time
}

func (c *verifier) checkTime(seq int64, l *audit.Leaf) {
	k := &c.clock
	if !k.known {
		c.v.FirstTime = l.TS
		if last, ok := c.o.State.LastHead(c.m.Origin); ok && last.Size == seq && last.Latest > 0 {
			k.latest = last.Latest
		} else if seq > 0 {
			k.latest = l.TSMono // may come from a leaf before the range
		}
		k.known = true
	}
	k.latest = max(k.latest, l.TS)
	switch {
	case l.TSMono != k.latest:
		c.addFinding(stepTime, CodeTime, &seq, "record %d: ts_mono is %s, but the latest ts so far is %s", seq, l.TSMono, k.latest)
	case l.TS < k.latest-audit.Time(c.o.ClockTolerance):
		c.addFinding(stepTime, CodeTime, &seq, "record %d: ts %s is behind %s, by more than %s", seq, l.TS, k.latest, c.o.ClockTolerance)
	case l.TS > audit.Time(c.o.Now.Add(maxClockAhead).UnixNano()):
		c.addFinding(stepTime, CodeTime, &seq, "record %d: ts %s is in the future", seq, l.TS)
	}
	k.latest = max(k.latest, l.TSMono)
	c.v.LastTime = k.latest
}

// checkErasures checks that erasures.jsonl matches the erasures in the leaves.
func (c *verifier) checkErasures(f manifestEntry) {
	if f.Size != c.erasures.size || f.SHA256 != hex.EncodeToString(c.erasures.sum.Sum(nil)) {
		c.addFinding(stepErasures, CodeOrder, nil, "%s does not list the %d erasures in the records", erasuresName, c.v.Erasures)
	}
}

// runFinalChecks runs the checks that need the whole bundle.
func (c *verifier) runFinalChecks() {
	if c.m.From == c.m.To {
		c.addNote("the bundle has no records: the range is empty")
	}
	if c.v.Unknown > 0 {
		c.addNote("%d of its events have an action that this release does not know, the first being %s: they are verified like all others, but "+
			"only a later release can explain them", c.v.Unknown, c.unknown)
	}
	if c.disclosures && c.v.Disclosed < c.commitments.n {
		c.addNote("%d of the %d personal values in its records are disclosed: the others were erased or withheld", c.v.Disclosed, c.commitments.n)
	}
	if !c.disclosures && c.o.Secret != nil {
		c.addNote("the bundle contains no disclosures, although you gave a key")
	}
	if c.next < c.m.To {
		c.reportMissing(c.next, c.m.To)
	}
	if !c.incomplete {
		c.v.Root = c.tree.root()
		if c.end != nil && c.v.Root != c.end.Root {
			first, last := max(c.m.From, c.anchors.same), c.m.To-1
			if c.anchors.differs > 0 {
				last = c.anchors.differs - 1
			}
			c.addFinding(stepRoot, CodeAltered, nil, "the records hash to %v, but checkpoint-end has %v: at least one of the records %d to %d was altered",
				c.v.Root, c.end.Root, first, last)
		}
	}
	if c.end != nil && c.v.Leaves > 0 {
		for _, w := range c.end.Cosigned {
			if w.At.Before(time.Unix(0, int64(c.v.LastTime)).Add(-c.o.ClockTolerance)) {
				c.addFinding(stepTime, CodeTime, nil, "%s cosigned at %s, before the last record's time, %s", w.Name, w.At.Format(time.RFC3339), c.v.LastTime)
			}
		}
	}
	switch {
	case c.m.Nonce != "" && !c.fresh:
		c.addFinding(stepFreshness, CodeStale, c.m.Challenge, "record %d does not contain the nonce", *c.m.Challenge)
	case c.o.Nonce == "":
	case c.m.Nonce != c.o.Nonce:
		c.addFinding(stepFreshness, CodeStale, nil, "the bundle contains the nonce %q, not %.128q", c.m.Nonce, c.o.Nonce)
	}
	c.compareEpochs()
}
