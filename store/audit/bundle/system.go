package bundle

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

// anchorState tracks the verification of the log's anchors in the system log.
type anchorState struct {
	order   anchorOrderChecker
	ahead   []anchoredHead // anchors whose size the tree has not reached yet
	last    anchoredHead
	invalid bool // the anchors are unreliable; a finding was recorded
	beyond  bool // the proof from the end to the last anchor was present

	same    int64 // the leaves match the anchors up to this size
	differs int64 // size of the first mismatching anchor; 0 if none
}

func (v *verifier) checkSystemConsistency(b []byte) error {
	proof, err := parseHashes(b)
	if err != nil {
		return err
	}
	s := v.m.System
	if v.systemStart == nil || v.systemEnd == nil {
		return nil
	}
	if err := audit.VerifyConsistency(s.From, s.To, proof, v.systemStart.Root, v.systemEnd.Root); err != nil {
		v.reportFork(stepSystem, v.systemStart.note, v.systemEnd.note, tlog.Hash{}, proof, "%s: %s", s.Origin, err)
	}
	return nil
}

// checkAnchors verifies each anchor as it is read, and keeps its size and root.
func (v *verifier) checkAnchors(r io.Reader) error {
	lines := bufio.NewReaderSize(r, maxAnchorLine+1)
	for {
		line, err := readLine(lines)
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		a, err := parseAnchor(line)
		if err != nil {
			return err
		}
		v.checkAnchor(a)
		v.v.Anchors++
	}
	if v.anchors.invalid {
		return nil
	}
	if err := v.anchors.order.checkComplete(); err != nil {
		v.anchors.invalid = true
		v.addFinding(stepSystem, CodeOrder, nil, "%s: %s", anchorsName, err)
	}
	return nil
}

func (v *verifier) checkAnchor(a *Anchor) {
	s := &v.anchors
	if s.invalid = s.invalid || v.systemEnd == nil; s.invalid {
		return
	}
	said, err := a.verify(&v.systemEnd.Checkpoint, v.m.Origin)
	if err == nil {
		err = s.order.checkNext(a.Seq, said.size)
	}
	if err != nil {
		s.invalid = true
		v.addFinding(stepSystem, CodeFork, nil, "record %d of %s: %s", a.Seq, v.m.System.Origin, err)
		return
	}
	s.last = said
	if said.size <= v.m.To {
		s.ahead = append(s.ahead, said)
	}
}

// checkLastAnchorProof checks that the larger tree in the last anchor extends the bundle's tree.
func (v *verifier) checkLastAnchorProof(b []byte) error {
	proof, err := parseHashes(b)
	if err != nil {
		return err
	}
	s := &v.anchors
	s.beyond = true
	if s.invalid || v.end == nil {
		return nil
	}
	if s.last.size <= v.m.To {
		return fmt.Errorf("%w: unexpected proof: the last anchor is not beyond the end of the range", errFormat)
	}
	if err := audit.VerifyConsistency(v.m.To, s.last.size, proof, v.end.Root, s.last.root); err != nil {
		v.addFinding(stepSystem, CodeFork, nil, "the system's log anchors %s at size %d: %s", v.m.Origin, s.last.size, err)
	}
	return nil
}

// requireLastAnchorProof returns an error if the last anchor is beyond the end of the range and has no
// consistency proof.
func (s *anchorState) requireLastAnchorProof(to int64) error {
	if !s.invalid && s.last.size > to && !s.beyond {
		return fmt.Errorf("%w: %s is missing before this file", errFormat, beyondName)
	}
	return nil
}

// compareAnchors compares the tree's root with the anchor at its current size, if there is one.
func (v *verifier) compareAnchors() {
	s := &v.anchors
	if len(s.ahead) == 0 || s.ahead[0].size != v.tree.size {
		return
	}
	said := s.ahead[0]
	s.ahead = s.ahead[1:]
	switch root := v.tree.root(); {
	case root == said.root:
		s.same = said.size
	case s.differs == 0:
		s.differs = said.size
		v.addFinding(stepSystem, CodeFork, nil, "%s at size %d has the root %v, but the system log has anchored %v", v.m.Origin, said.size, root, said.root)
	}
}

// readLine returns the next line without its newline, or io.EOF after the last.
func readLine(r *bufio.Reader) ([]byte, error) {
	line, err := r.ReadSlice('\n')
	switch {
	case err == nil:
		return bytes.TrimSuffix(line, []byte{'\n'}), nil
	case err == io.EOF && len(line) == 0:
		return nil, io.EOF
	case err == io.EOF:
		return nil, fmt.Errorf("%w: the last line has no newline", errFormat)
	case err == bufio.ErrBufferFull:
		return nil, fmt.Errorf("%w: a line is too long", errFormat)
	}
	return nil, err
}
