package imports

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/engine/picture/format"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Submission is one row on its way to a node.
type Submission struct {
	Import   string // empty for a dry run
	Row      []byte
	Proof    string
	Pictures map[string][]byte // by slot; a row that is already imported needs none
}

// Plan is the sender's side of an import: the rows of a file, and their digest. It keeps no picture.
type Plan struct {
	Files     api.CustomerImportFiles
	Customers []*list.Customer
	// Bad holds the rows that cannot be sent, and Refused those of people whom the bank did not approve.
	Bad     []list.BadRow
	Refused []*list.Customer

	read   func(path string) ([]byte, error)
	hashes tree
}

// tree holds all hashes of a Merkle tree.
type tree []tlog.Hash

// ReadHashes implements tlog.HashReader.
func (t tree) ReadHashes(indexes []int64) (all []tlog.Hash, _ error) {
	for _, i := range indexes {
		all = append(all, t[i])
	}
	return all, nil
}

// NewPlan reads every picture of a file, which was parsed from content with its history. It calls progress after each row.
func NewPlan(ctx context.Context, content []byte, file *list.CustomerFile, read func(path string) ([]byte, error), now time.Time,
	progress func(done, total int)) (*Plan, error) {
	p := &Plan{Bad: file.Bad, read: read}
	for i := range file.Customers {
		c := &file.Customers[i]
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if c.History.Outcome == list.Rejected {
			p.Refused = append(p.Refused, c)
		} else if err := p.add(c, now); err != nil {
			p.Bad = append(p.Bad, list.BadRow{Line: c.Line, Problem: err.Error()})
		}
		progress(i+1, len(file.Customers))
	}
	root, err := tlog.TreeHash(int64(len(p.Customers)), p.hashes)
	p.Files.Rows, p.Files.Digest, p.Files.FileSha256 = len(p.Customers), fmt.Sprintf("%x", root[:]), fmt.Sprintf("%x", sha256.Sum256(content))
	return p, err
}

func (p *Plan) add(c *list.Customer, now time.Time) error {
	s, err := p.load(c)
	if err != nil {
		return err
	}
	if _, _, err := decodeRow(s.Row, now); err != nil {
		return err
	}
	more, err := tlog.StoredHashes(int64(len(p.Customers)), s.Row, p.hashes)
	p.hashes, p.Customers = append(p.hashes, more...), append(p.Customers, c)
	p.Files.Pictures += len(s.Pictures)
	return err
}

func (p *Plan) load(c *list.Customer) (s Submission, err error) {
	s.Pictures = map[string][]byte{}
	paths := map[string]string{state.SlotSelfie: c.History.Selfie, state.SlotFront: c.History.Front, state.SlotBack: c.History.Back}
	var faults []string
	for _, slot := range state.ImportSlots() {
		if paths[slot] == "" {
			continue
		}
		if s.Pictures[slot], err = p.read(paths[slot]); err != nil {
			faults = append(faults, err.Error())
		} else if err := checkFile(slot, s.Pictures[slot]); err != nil {
			faults = append(faults, fmt.Sprintf("%q %v", paths[slot], err))
		}
	}
	if len(faults) > 0 {
		return s, errors.New(strings.Join(faults, "; "))
	}
	s.Row, err = encodeRow(c, s.Pictures)
	return s, err
}

// checkFile returns the predicate of a sentence about a file that is no picture for a slot.
func checkFile(slot string, file []byte) error {
	if most := state.LookupSlot(slot).MaxBytes; int64(len(file)) > most {
		return fmt.Errorf("is larger than %d MiB", most>>20)
	}
	if _, ok := format.Detect(file); !ok {
		return fmt.Errorf("is not a %s picture", format.Names())
	}
	return nil
}

// Submission reads the pictures of the i-th customer again, and returns what a node needs. It is safe for concurrent use.
func (p *Plan) Submission(of string, i int) (Submission, error) {
	s, err := p.load(p.Customers[i])
	if err != nil {
		return s, err
	}
	if tlog.RecordHash(s.Row) != p.hashes[tlog.StoredHashIndex(0, int64(i))] {
		return s, errors.New("a picture has changed since the import began")
	}
	proof, err := tlog.ProveRecord(int64(len(p.Customers)), int64(i), p.hashes)
	s.Import, s.Proof = of, strconv.Itoa(i)
	for _, h := range proof {
		s.Proof += " " + h.String()
	}
	return s, err
}

// checkProof refuses a row that is not one of those that were approved.
func (s *Submission) checkProof(of *command.CustomerImport) error {
	number, hashes, _ := strings.Cut(s.Proof, " ")
	index, err := strconv.ParseInt(number, 10, 64)
	var proof tlog.RecordProof
	for text := range strings.FieldsSeq(hashes) {
		h, bad := tlog.ParseHash(text)
		proof, err = append(proof, h), cmp.Or(err, bad)
	}
	var root tlog.Hash
	copy(root[:], of.Digest)
	if err != nil || tlog.CheckRecord(proof, int64(of.Rows), root, index, tlog.RecordHash(s.Row)) != nil {
		return problem.New(problem.DigestMismatch, "the row is not one of those that were approved").WithField("proof").
			WithAdvice("propose the changed file as a new import")
	}
	return nil
}

// checkPictures refuses other pictures than those that the row names. It accepts that none were sent.
func (s *Submission) checkPictures(r *row) error {
	if len(s.Pictures) > 0 && !maps.Equal(r.Pictures, digestsOf(s.Pictures)) {
		return problem.New(problem.DigestMismatch, "the pictures are not those that the row names").WithField("row").
			WithAdvice("propose the changed pictures as a new import")
	}
	for slot, file := range s.Pictures {
		if err := checkFile(slot, file); err != nil {
			return problem.New(problem.NotAPicture, "the file %v", err).WithField(slot)
		}
	}
	return nil
}
