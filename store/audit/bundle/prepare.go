package bundle

import (
	"context"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"time"

	"gatehouse/store/audit"
)

// signatureText returns the text that bundle.sig signs.
func signatureText(origin string, manifest []byte, at time.Time) string {
	return fmt.Sprintf("%s\n%s\n%x\n%s\n", signatureHeader, origin, sha256.Sum256(manifest), at.UTC().Format(time.RFC3339))
}

const signatureHeader = "gatehouse/bundle/1"

// PreparedBundle is a bundle that is ready to be written. It holds everything except the leaves.
type PreparedBundle struct {
	export  *Export
	members []preparedMember
}

// preparedMember is a member of a PreparedBundle. body is nil for entries and pieces, which are read again.
type preparedMember struct {
	manifestEntry
	body  []byte
	first int64
	end   int64
	write func(context.Context, io.Writer) (manifestEntry, error) // of a piece
}

func (m *preparedMember) isEntries() bool { return m.body == nil && m.write == nil }

// Prepare reads the leaves once to compute the size and hash of each member.
func (e *Export) Prepare(ctx context.Context) (*PreparedBundle, error) {
	m, err := e.buildManifest()
	if err != nil {
		return nil, err
	}
	p := &PreparedBundle{export: e}
	if err := p.addPreamble(m); err != nil {
		return nil, err
	}
	if err := p.addEntries(ctx, m); err != nil {
		return nil, err
	}
	for _, member := range p.members {
		m.Files = append(m.Files, member.manifestEntry)
	}
	if _, err := m.matchLayout(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrExport, err)
	}
	b, err := m.encode()
	if err != nil {
		return nil, err
	}
	sig, err := e.Sign(signatureText(e.Origin, b, e.Now()))
	if err != nil {
		return nil, fmt.Errorf("signing the manifest of the bundle: %w", err)
	}
	if len(sig) > audit.MaxCheckpoint {
		return nil, fmt.Errorf("%w: signature too large (%d bytes)", ErrExport, len(sig))
	}
	p.members = append([]preparedMember{newMemoryMember(manifestName, b), newMemoryMember(signatureName, sig)}, p.members...)
	return p, nil
}

func newMemoryMember(name string, body []byte) preparedMember {
	sum := sha256.Sum256(body)
	if body == nil {
		body = []byte{}
	}
	return preparedMember{manifestEntry: manifestEntry{Name: name, Size: int64(len(body)), SHA256: hex.EncodeToString(sum[:])}, body: body}
}

func (p *PreparedBundle) add(name string, body []byte) {
	p.members = append(p.members, newMemoryMember(name, body))
}

// addPreamble adds the members that precede the leaves.
func (p *PreparedBundle) addPreamble(m *manifest) error {
	e := p.export
	end, err := e.parseCheckpoint(e.End, e.To, endName)
	if err != nil {
		return err
	}
	if e.From > 0 {
		start, err := e.parseCheckpoint(e.Start, e.From, startName)
		if err != nil {
			return err
		}
		proof, err := audit.ConsistencyProof(e.From, e.To, e.Hashes)
		if err != nil {
			return err
		}
		if err := audit.VerifyConsistency(e.From, e.To, proof, start.Root, end.Root); err != nil {
			return fmt.Errorf("%w: %w", ErrLogChanged, err)
		}
		c, err := readCompactRange(e.From, e.Hashes)
		if err != nil {
			return err
		}
		if c.root() != start.Root {
			return fmt.Errorf("%w: the stored hashes at size %d differ from the checkpoint", ErrLogChanged, e.From)
		}
		p.add(startName, e.Start)
		p.add(endName, e.End)
		p.add(consistencyName, formatHashes(proof))
		p.add(rangeName, formatHashes(c.hashes))
	} else {
		p.add(endName, e.End)
	}
	if m.System != nil {
		if err := p.addSystemLog(m, end); err != nil {
			return err
		}
	}
	var keys []byte
	for _, k := range e.Keys {
		b, err := k.encode()
		if err != nil {
			return err
		}
		keys = append(keys, b...)
	}
	p.add(keysName, keys)
	return nil
}

// addSystemLog verifies and adds the range of the system log.
func (p *PreparedBundle) addSystemLog(m *manifest, end *audit.Checkpoint) error {
	s := p.export.System
	head, err := audit.ParseCheckpoint(s.End)
	if err != nil {
		return err
	}
	if m.System.From > 0 {
		start, err := audit.ParseCheckpoint(s.Start)
		if err != nil {
			return err
		}
		if err := audit.VerifyConsistency(start.Size, head.Size, s.Consistency, start.Root, head.Root); err != nil {
			return fmt.Errorf("%w: %s: %w", ErrExport, systemConsistencyName, err)
		}
		p.add(systemStartName, s.Start)
		p.add(systemEndName, s.End)
		p.add(systemConsistencyName, formatHashes(s.Consistency))
	} else {
		p.add(systemEndName, s.End)
	}
	order := newAnchorOrderChecker(m)
	var (
		lines []byte
		last  anchoredHead
	)
	for _, a := range s.Anchors {
		if last, err = a.verify(head, p.export.Origin); err != nil {
			return fmt.Errorf("%w: anchor %d: %w", ErrExport, a.Seq, err)
		}
		if err := order.checkNext(a.Seq, last.size); err != nil {
			return fmt.Errorf("%w: anchor %d: %w", ErrExport, a.Seq, err)
		}
		lines = append(lines, a.encode()...)
	}
	if err := order.checkComplete(); err != nil {
		return fmt.Errorf("%w: %w", ErrExport, err)
	}
	p.add(anchorsName, lines)
	if last.size > end.Size {
		if err := audit.VerifyConsistency(end.Size, last.size, s.Beyond, end.Root, last.root); err != nil {
			return fmt.Errorf("%w: %s: %w", ErrExport, beyondName, err)
		}
		p.add(beyondName, formatHashes(s.Beyond))
	}
	return nil
}

// addEntries adds the entries and the members derived from them.
func (p *PreparedBundle) addEntries(ctx context.Context, m *manifest) error {
	e := p.export
	end, err := e.parseCheckpoint(e.End, e.To, endName)
	if err != nil {
		return err
	}
	tree, err := readCompactRange(e.From, e.Hashes)
	if err != nil {
		return err
	}
	var ofSample *hpke.Sender
	if e.Sample != nil {
		if ofSample, err = p.addDraw(); err != nil {
			return err
		}
	}
	erasures := memberBuffer{name: erasuresName, max: maxBuffered}
	var sealed *disclosureEncrypter
	if e.Openings != nil {
		if sealed, err = newDisclosureEncrypter(e.Recipient, e.Origin, e.From, e.To); err != nil {
			return err
		}
	}
	commitments, actors := 0, map[string]bool{}
	entries := chunker{to: e.To}
	err = e.forEachLeaf(ctx, 0, func(seq int64, b []byte) error {
		if done := entries.add(seq, b); done != nil {
			p.members = append(p.members, *done)
		}
		tree.append(b)
		l, err := audit.DecodeLeaf(b)
		if err != nil {
			return fmt.Errorf("%w: leaf %d: %w", ErrLogChanged, seq, err)
		}
		if m.Challenge != nil && seq == *m.Challenge && !recordsNonce(l, m.Nonce) {
			return fmt.Errorf("%w: leaf %d does not have the auditor's nonce", ErrExport, seq)
		}
		actors[l.Actor.ID] = true
		if isErasure(l.Action) {
			if err := erasures.add(erasureLine(l)); err != nil {
				return err
			}
		}
		if sealed != nil && len(l.PII) > 0 {
			if commitments += len(l.PII); commitments > maxCommitments {
				return fmt.Errorf("%w: more than %d personal values, with disclosures", ErrTooLarge, maxCommitments)
			}
			openings, err := e.Openings(l)
			if err != nil {
				return fmt.Errorf("reading the openings of leaf %d: %w", seq, err)
			}
			if len(openings) > 0 {
				if err := sealed.seal(l, openings); err != nil {
					return err
				}
			}
		}
		if e.Report != nil {
			return e.Report.Add(l)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if tree.root() != end.Root {
		return fmt.Errorf("%w: the leaves hash to %v at size %d, but the checkpoint has %v", ErrLogChanged, tree.root(), e.To, end.Root)
	}
	p.add(erasuresName, erasures.b)
	if ofSample != nil {
		if err := p.addPieces(ctx, ofSample); err != nil {
			return err
		}
	}
	if sealed != nil {
		p.add(disclosuresName, sealed.out.b)
	}
	if e.ActorName != nil {
		if err := p.addNames(actors); err != nil {
			return err
		}
	}
	if e.Report != nil {
		page := memberBuffer{name: reportName, max: maxReport}
		if err := e.Report.Render(&page); err != nil {
			return err
		}
		p.add(reportName, page.b)
	}
	return nil
}

// chunker splits the leaves into members and hashes each member.
type chunker struct {
	to   int64
	open *preparedMember
	sum  hash.Hash
}

// add appends a leaf. It returns the member that the leaf completes, or nil.
func (c *chunker) add(seq int64, leaf []byte) *preparedMember {
	if c.open == nil {
		c.open = &preparedMember{manifestEntry: manifestEntry{Name: entriesName(seq)}, first: seq, end: min(c.to, (seq/chunk+1)*chunk)}
		c.sum = sha256.New()
	}
	c.sum.Write(leaf)
	c.sum.Write([]byte{'\n'})
	c.open.Size += int64(len(leaf)) + 1
	if seq+1 < c.open.end {
		return nil
	}
	done := c.open
	done.SHA256, c.open = hex.EncodeToString(c.sum.Sum(nil)), nil
	return done
}

// memberBuffer is a size-limited member that is held in memory during an export.
type memberBuffer struct {
	name string
	max  int
	b    []byte
}

func (s *memberBuffer) add(line []byte) error {
	_, err := s.Write(line)
	return err
}

func (s *memberBuffer) Write(b []byte) (int, error) {
	if len(s.b)+len(b) > s.max {
		return 0, fmt.Errorf("%w: %s has more than %d bytes", ErrTooLarge, s.name, s.max)
	}
	s.b = append(s.b, b...)
	return len(b), nil
}

// recordsNonce reports whether l records the auditor's nonce.
func recordsNonce(l *audit.Leaf, nonce string) bool {
	return l.Action == audit.AuditChallenge && l.Data["nonce"] == nonce
}
