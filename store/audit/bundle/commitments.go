package bundle

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"

	"gatehouse/store/audit"
)

// commitmentEntry holds the hash of one field name and commitment of a leaf.
type commitmentEntry struct {
	seq int64
	sum [sha256.Size]byte
}

func commitmentSum(field string, c audit.Commitment) [sha256.Size]byte {
	h := sha256.New()
	var n [8]byte
	binary.BigEndian.PutUint64(n[:], uint64(len(field)))
	h.Write(n[:])
	io.WriteString(h, field)
	h.Write(c[:])
	return [sha256.Size]byte(h.Sum(nil))
}

// commitmentStore holds the leaves' commitments until the disclosures, which come after the leaves, are read.
type commitmentStore struct {
	blocks [][]commitmentEntry // entries, stored in blocks so that growing needs no copy
	n      int
	at     int // reading position
}

// commitmentBlock is the number of entries per block (1.3 MB).
const commitmentBlock = 1 << 15

// add stores a leaf's commitments. It returns false if there are too many.
func (s *commitmentStore) add(seq int64, pii map[string]audit.Commitment) bool {
	if s.n+len(pii) > maxCommitments {
		return false
	}
	for field, c := range pii {
		if field == audit.FileField || field == audit.ResultField { // only a sample opens them
			continue
		}
		if s.n%commitmentBlock == 0 {
			s.blocks = append(s.blocks, make([]commitmentEntry, 0, commitmentBlock))
		}
		last := &s.blocks[len(s.blocks)-1]
		*last = append(*last, commitmentEntry{seq, commitmentSum(field, c)})
		s.n++
	}
	return true
}

// readLeafHashes returns the commitment hashes of a leaf. seq must increase from call to call.
func (s *commitmentStore) readLeafHashes(seq int64) map[[sha256.Size]byte]bool {
	found := map[[sha256.Size]byte]bool{}
	for ; s.at < s.n; s.at++ {
		c := &s.blocks[s.at/commitmentBlock][s.at%commitmentBlock]
		if c.seq > seq {
			break
		}
		if c.seq == seq {
			found[c.sum] = true
		}
	}
	return found
}

// checkDisclosures checks the format of the disclosures and, given a key, that they open the logged
// commitments. A truncated bundle is detected again by the next read.
func (v *verifier) checkDisclosures(r io.Reader) {
	if !v.disclosures {
		v.addNote("the bundle contains disclosures, which were not decrypted because no key was given")
	}
	if seq, err := v.readDisclosures(bufio.NewReaderSize(r, maxSealedLine+1)); err != nil {
		v.addFinding(stepDisclosures, CodeDisclosure, seq, "%s: %s", disclosuresName, err)
	}
}

// readDisclosures reads all lines. If an error concerns one leaf, it also returns that leaf's seq.
func (v *verifier) readDisclosures(lines *bufio.Reader) (*int64, error) {
	line, err := readLine(lines)
	if err != nil {
		return nil, err
	}
	h, err := parseLine(line, (*hpkeHeader).encode)
	if err != nil {
		return nil, err
	}
	if h.AEAD != aead().ID() || h.KDF != kdf().ID() || h.KEM != kem().ID() {
		return nil, fmt.Errorf("%w: encrypted with unsupported algorithms", errFormat)
	}
	if h.Info != hpkeInfo(v.m.Origin, v.m.From, v.m.To) {
		return nil, fmt.Errorf("%w: encrypted for another bundle", errFormat)
	}
	var o *disclosureDecrypter
	if v.disclosures {
		if o, err = newDisclosureDecrypter(v.o.Secret, h); err != nil {
			return nil, fmt.Errorf("encrypted for another key, or altered: %w", err)
		}
	}
	for last := v.m.From - 1; ; {
		line, err := readLine(lines)
		if err == io.EOF {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		l, err := parseLine(line, (*sealedLine).encode)
		if err != nil {
			return nil, err
		}
		if l.Seq <= last || l.Seq >= v.m.To {
			return nil, fmt.Errorf("%w: leaf %d is out of order or out of range", errFormat, l.Seq)
		}
		last = l.Seq
		if o == nil {
			continue
		}
		if err := v.checkOpenings(o, l); err != nil {
			return &l.Seq, err
		}
	}
}

// checkOpenings decrypts a leaf's values and checks them against the logged commitments.
func (v *verifier) checkOpenings(o *disclosureDecrypter, l *sealedLine) error {
	openings, err := o.open(l)
	if err != nil {
		return fmt.Errorf("record %d: encrypted for another key, or altered: %w", l.Seq, err)
	}
	logged := v.commitments.readLeafHashes(l.Seq)
	for _, opening := range openings {
		made, err := opening.Commit(v.m.Tenant)
		if err != nil || !logged[commitmentSum(opening.Field, made)] {
			return fmt.Errorf("record %d: the value disclosed as %.60q differs from the logged one", l.Seq, opening.Field)
		}
		v.v.Disclosed++
		if v.o.Opened != nil {
			v.o.Opened(l.Seq, opening)
		}
	}
	return nil
}
