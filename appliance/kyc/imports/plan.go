package imports

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"
	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customerfile"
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
	Customers []*customerfile.Customer
	// Joined holds the lines of a customer's further rows.
	Joined map[*customerfile.Customer][]int
	// Bad holds the rows that cannot be sent, with all other rows of their customers.
	Bad []customerfile.BadRow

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

// NewPlan joins the rows of each reference in a file, which was read with its history, and reads every picture. content is the file's,
// and may be nil if the caller sets Files.FileSha256. NewPlan calls progress after each row.
func NewPlan(ctx context.Context, content []byte, file *customerfile.File, read func(path string) ([]byte, error), now time.Time,
	progress func(done, total int)) (*Plan, error) {
	n := len(file.Customers)
	p := &Plan{Bad: slices.Clone(file.Bad), Joined: map[*customerfile.Customer][]int{}, read: read}
	p.Customers, p.hashes = make([]*customerfile.Customer, 0, n), make(tree, 0, tlog.StoredHashCount(int64(n)))
	spoiled := map[string][]int{} // indexes of Bad, by reference
	for i, b := range p.Bad {
		for _, reference := range b.References {
			spoiled[norm.NFC.String(reference)] = append(spoiled[norm.NFC.String(reference)], i)
		}
	}
	delete(spoiled, "")
	several := findSeveral(file.Customers)
	for i := range file.Customers {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		c := &file.Customers[i]
		reference := norm.NFC.String(c.Reference)
		if rows := several[reference]; rows == nil {
			p.addCustomer([]*customerfile.Customer{c}, spoiled[reference], now)
		} else if rows[0] == c {
			p.addCustomer(rows, spoiled[reference], now)
		}
		progress(i+1, n)
	}
	root, err := tlog.TreeHash(int64(len(p.Customers)), p.hashes)
	p.Files.Rows, p.Files.Digest = len(p.Customers), fmt.Sprintf("%x", root[:])
	p.Files.FileSha256 = fmt.Sprintf("%x", sha256.Sum256(content))
	return p, err
}

// findSeveral returns the rows of each reference that has several to be joined.
func findSeveral(all []customerfile.Customer) map[string][]*customerfile.Customer {
	first, several := make(map[string]*customerfile.Customer, len(all)), map[string][]*customerfile.Customer{}
	for i := range all {
		c := &all[i]
		switch reference := norm.NFC.String(c.Reference); {
		case reference == "":
		case first[reference] == nil:
			first[reference] = c
		case several[reference] == nil:
			several[reference] = []*customerfile.Customer{first[reference], c}
		default:
			several[reference] = append(several[reference], c)
		}
	}
	maps.DeleteFunc(several, func(_ string, rows []*customerfile.Customer) bool { return areRepetitions(rows) })
	return several
}

// addCustomer adds the rows of a reference, or else puts them into Bad. spoiled holds the indexes of those that are there already.
func (p *Plan) addCustomer(rows []*customerfile.Customer, spoiled []int, now time.Time) {
	problems := make([]error, len(rows))
	var s Submission
	for i, r := range rows {
		s, problems[i] = p.check(r, now)
	}
	var shared error
	switch i := slices.IndexFunc(problems, func(err error) bool { return err != nil }); {
	case i >= 0:
		shared = errOtherRow(rows[i].Line)
	case len(spoiled) > 0:
		shared = errOtherRow(p.Bad[spoiled[0]].Line)
	case len(rows) > 1 || rows[0].History.HasAccount:
		shared = p.addJoined(splitFraud(rows), now)
	default:
		shared = p.addLeaf(rows[0], s)
	}
	if shared == nil {
		return
	}

	isFraud := slices.ContainsFunc(rows, func(r *customerfile.Customer) bool { return StatusOf(r) == customerfile.StatusFraud }) ||
		slices.ContainsFunc(spoiled, func(i int) bool { return p.Bad[i].Fraud })
	for _, i := range spoiled {
		p.Bad[i].Fraud = isFraud
	}
	for i, r := range rows {
		p.Bad = append(p.Bad, customerfile.BadRow{
			Line:       r.Line,
			Problem:    cmp.Or(problems[i], shared).Error(),
			References: []string{r.Reference},
			Fraud:      isFraud,
			IsOptional: len(rows) == 1 && len(spoiled) == 0 && StatusOf(r) == customerfile.StatusRejected,
		})
	}
}

// addJoined adds one leaf for each group of rows, or none if one cannot be joined.
func (p *Plan) addJoined(groups [][]*customerfile.Customer, now time.Time) (err error) {
	joined, loaded := make([]*customerfile.Customer, len(groups)), make([]Submission, len(groups))
	for i, rows := range groups {
		if joined[i], err = join(rows); err != nil {
			return err
		}
		if loaded[i], err = p.check(joined[i], now); err != nil {
			return err
		}
	}

	for i, c := range joined {
		if err := p.addLeaf(c, loaded[i]); err != nil {
			return err
		}
		for _, r := range groups[i][1:] {
			p.Joined[c] = append(p.Joined[c], r.Line)
		}
	}
	return nil
}

func errOtherRow(line int) error { return fmt.Errorf("line %d of the same customer is bad", line) }

// check loads a customer, and refuses what a node would.
func (p *Plan) check(c *customerfile.Customer, now time.Time) (Submission, error) {
	s, err := p.load(c)
	if err == nil {
		_, _, err = decodeRow(s.Row, now)
	}
	return s, err
}

func (p *Plan) addLeaf(c *customerfile.Customer, s Submission) error {
	more, err := tlog.StoredHashes(int64(len(p.Customers)), s.Row, p.hashes)
	if err != nil {
		return err
	}
	p.hashes, p.Customers = append(p.hashes, more...), append(p.Customers, c)
	p.Files.Pictures += len(s.Pictures)
	if StatusOf(c) == customerfile.StatusFraud {
		p.Files.Fraud++
	}
	if i := len(p.Customers) - 1; p.IsCustomersFraud(i) {
		own, h := p.Customers[i-1].History, c.History
		for _, path := range []string{h.Selfie, h.Front, h.Back} {
			if path != "" && slices.Contains([]string{own.Selfie, own.Front, own.Back}, path) {
				p.Files.Pictures--
			}
		}
	}
	return nil
}

// IsCustomersFraud reports whether the i-th of Customers is the fraud of the one before it, and so no further person.
func (p *Plan) IsCustomersFraud(i int) bool {
	c := p.Customers[i]
	return i > 0 && StatusOf(c) == customerfile.StatusFraud && norm.NFC.String(p.Customers[i-1].Reference) == norm.NFC.String(c.Reference)
}

func (p *Plan) load(c *customerfile.Customer) (s Submission, err error) {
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
