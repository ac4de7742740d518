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

// checkEntries checks each leaf of an entries member against its position.
func (v *verifier) checkEntries(s memberSpec, r io.Reader) error {
	if v.next != s.first {
		v.reportMissing(v.next, s.first)
	}
	const readBuffer = 256 << 10 // more than a leaf
	lines := bufio.NewReaderSize(r, readBuffer)
	for seq, end := s.first, s.first+s.leaves; ; seq++ {
		line, err := lines.ReadSlice('\n')
		if err == io.EOF && len(line) == 0 {
			if seq < end {
				v.reportMissing(seq, end)
			}
			return nil
		}
		if err != nil && err != io.EOF && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		if seq == end {
			v.incomplete = true
			v.addFinding(stepOrder, CodeOrder, &seq, "there are more records than the %d of %s", s.leaves, s.name)
			return nil
		}
		if err != nil || len(line) > audit.MaxLeaf+1 {
			v.addFinding(stepForm, CodeAltered, &seq, "record %d is too long, or is cut off", seq)
			for err == bufio.ErrBufferFull { // skip the rest of the line
				_, err = lines.ReadSlice('\n')
			}
			if err != nil && err != io.EOF {
				return err
			}
			line = []byte{'\n'} // a placeholder whose hash matches nothing signed
		}
		v.checkLeaf(seq, line[:len(line)-1])
	}
}

// reportMissing records that leaves are missing from seq up to end.
func (v *verifier) reportMissing(seq, end int64) {
	v.incomplete, v.next = true, end
	v.addFinding(stepOrder, CodeOrder, &seq, "record %d, or one between it and %d, is missing", seq, end-1)
}

// checkLeaf checks the leaf at position seq.
func (v *verifier) checkLeaf(seq int64, b []byte) {
	v.v.Leaves++
	v.next = seq + 1
	if !v.incomplete {
		v.tree.append(b)
		v.compareAnchors()
	}
	l, err := audit.DecodeLeaf(b)
	if err != nil {
		v.addFinding(stepForm, CodeAltered, &seq, "record %d: %s", seq, err)
		return
	}
	switch {
	case l.Log != v.m.Origin:
		v.addFinding(stepOrder, CodeOrder, &seq, "record %d was replaced by one from log %s", seq, l.Log)
	case l.Seq > seq:
		v.addFinding(stepOrder, CodeOrder, &seq, "record %d is missing here: record %d is in its place", seq, l.Seq)
	case l.Seq < seq:
		v.addFinding(stepOrder, CodeOrder, &seq, "record %d is in the place of record %d", l.Seq, seq)
	}
	v.v.Trial = v.v.Trial || l.Data["trial"] == true
	if !l.Action.Valid() {
		if v.v.Unknown++; v.v.Unknown == 1 {
			v.unknown = fmt.Sprintf("%s, event %d", l.Action, seq)
		}
	}
	if seq == 0 {
		v.v.start = parseEpochStart(v.m.Origin, l)
	}
	v.checkTime(seq, l)
	v.v.countDecision(l)
	v.addToSample(l)
	if v.observe != nil {
		v.observe(l)
	}
	if v.m.Challenge != nil && seq == *v.m.Challenge && recordsNonce(l, v.m.Nonce) {
		v.fresh = true
	}
	if isErasure(l.Action) {
		line := erasureLine(l)
		v.v.Erasures++
		v.v.countLinked(l)
		v.erasures.sum.Write(line)
		v.erasures.size += int64(len(line))
	}
	if v.disclosures && !v.commitments.add(seq, l.PII) {
		v.addFinding(stepDisclosures, CodeDisclosure, &seq, "there are more than %d personal values in a bundle with disclosures", maxCommitments)
	}
}

// checkErasures checks that erasures.jsonl matches the erasures in the leaves.
func (v *verifier) checkErasures(f manifestEntry) {
	if f.Size != v.erasures.size || f.SHA256 != hex.EncodeToString(v.erasures.sum.Sum(nil)) {
		v.addFinding(stepErasures, CodeOrder, nil, "%s does not list the %d erasures in the records", erasuresName, v.v.Erasures)
	}
}

// runFinalChecks runs the checks that need the whole bundle.
func (v *verifier) runFinalChecks() {
	v.reportWrongTime()
	if v.m.From == v.m.To {
		v.addNote("the bundle has no records: the range is empty")
	}
	if v.v.Unknown > 0 {
		v.addNote("%d of its events have an action that this release does not know, the first being %s: they are verified like all others, but "+
			"only a later release can explain them", v.v.Unknown, v.unknown)
	}
	if v.disclosures && v.v.Disclosed < v.commitments.n {
		v.addNote("%d of the %d personal values in its records are disclosed: the others were erased or withheld", v.v.Disclosed, v.commitments.n)
	}
	if !v.disclosures && v.o.Secret != nil && !v.v.HasSample {
		v.addNote("the bundle contains no disclosures, although you gave a key")
	}
	if v.next < v.m.To {
		v.reportMissing(v.next, v.m.To)
	}
	if !v.incomplete {
		v.v.Root = v.tree.root()
		if v.end != nil && v.v.Root != v.end.Root {
			first, last := max(v.m.From, v.anchors.same), v.m.To-1
			if v.anchors.differs > 0 {
				last = v.anchors.differs - 1
			}
			v.addFinding(stepRoot, CodeAltered, nil, "the records hash to %v, but checkpoint-end has %v: at least one of the records %d to %d was altered",
				v.v.Root, v.end.Root, first, last)
		}
	}
	if v.end != nil && v.v.Leaves > 0 {
		for _, w := range v.end.Cosigned {
			if w.At.Before(time.Unix(0, int64(v.v.LastTime)).Add(-v.o.ClockTolerance)) {
				v.addFinding(stepTime, CodeTime, nil, "%s cosigned at %s, before the last record's time, %s", w.Name, w.At.Format(time.RFC3339), v.v.LastTime)
			}
		}
	}
	switch {
	case v.m.Nonce != "" && !v.fresh:
		v.addFinding(stepFreshness, CodeStale, v.m.Challenge, "record %d does not contain the nonce", *v.m.Challenge)
	case v.o.Nonce == "":
	case v.m.Nonce != v.o.Nonce:
		v.addFinding(stepFreshness, CodeStale, nil, "the bundle contains the nonce %q, not %.128q", v.m.Nonce, v.o.Nonce)
	}
	v.compareEpochs()
}
