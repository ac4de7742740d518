package chip

import (
	"fmt"
	"slices"
	"time"
)

// MaxListSize is the limit for a master list. The German one has 1 MB.
const MaxListSize = 32 << 20

const (
	oidMasterList  = "2.23.136.1.1.2"
	maxListEntries = 20000
)

// MasterList is a signed list of the CSCAs that a state or ICAO trusts (Doc 9303-12, section 9).
type MasterList struct {
	Signer      *Certificate
	Root        *Certificate // the pinned root that the signer leads to
	SigningTime time.Time    // zero if the list does not say
	CSCAs       []*Certificate
	Defects     []Defect // the entries that are not among the CSCAs
}

// Defect is an entry of a master list that cannot be a trust anchor.
type Defect struct {
	Index   int    // in the list, from 0
	Subject string // empty if it could not be read
	Err     error
}

// ParseMasterList reads a master list, and checks that a master list signer under one of the roots signed it.
// The list's own link certificates may lead from an older root to the signer.
func ParseMasterList(b []byte, roots []*Certificate) (*MasterList, error) {
	l, err := parseMasterList(b, roots)
	if err != nil {
		return nil, fmt.Errorf("master list: %w", err)
	}
	return l, nil
}

func parseMasterList(b []byte, roots []*Certificate) (*MasterList, error) {
	b, err := decodePEM(b, MaxListSize)
	if err != nil {
		return nil, err
	}
	file := newReader(b)
	s := file.signedData()
	file.endOfFile()
	if s.contentType != oidMasterList {
		file.fail("its content has type %s", s.contentType)
	}
	if *file.err != nil {
		return nil, *file.err
	}
	if err := s.verify(); err != nil {
		return nil, err
	}
	l := &MasterList{Signer: s.signer, SigningTime: s.signingTime}
	if err := l.readEntries(s.content); err != nil {
		return nil, err
	}
	c, err := findChain(s.signer, roots, slices.Concat(s.certificates, l.CSCAs))
	if err != nil {
		return nil, err
	}
	l.Root = c.anchor
	if !slices.Contains(s.signer.purposes, oidListSigner) || !s.signer.allows(usageSign) {
		return nil, fmt.Errorf("%w: %q is no master list signer", ErrInvalidSigner, s.signer.Subject)
	}
	if err := s.signer.checkSupported(); err != nil {
		return nil, err
	}
	return l, c.checkValidity(s.signer, s.signingTime)
}

func (l *MasterList) readEntries(content []byte) error {
	list := newReader(content).last(tagSequence)
	if version := list.small(); version != 0 {
		return unsupported("version %d", version)
	}
	for i, entries := 0, list.last(tagSet); entries.more(); i++ {
		if i == maxListEntries {
			return malformed("it has more than %d entries", maxListEntries)
		}
		c, err := parseCertificate(entries.next().raw)
		if err == nil {
			err = c.CheckCSCA()
		}
		if err != nil {
			l.Defects = append(l.Defects, Defect{Index: i, Subject: c.Subject, Err: err})
		} else {
			l.CSCAs = append(l.CSCAs, c)
		}
	}
	return *list.err
}
