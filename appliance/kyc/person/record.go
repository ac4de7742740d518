package person

import (
	"bytes"
	"slices"
)

// Record is what the bank has accepted about a person, the oldest first.
type Record []*Entry

// Facts is the sealed part of an entry. It is stored as JSON.
type Facts struct {
	// Name and Birth are what the customer is called. Spellings holds the forms that count as the same identity. It is empty if
	// nothing was read reliably or typed.
	Name      string     `json:"name,omitempty"`
	Birth     string     `json:"birth_date,omitempty"`
	Spellings []Identity `json:"spellings,omitempty"`
	// First is the identity with which the source began, if that can change: a file, or a session of an earlier release.
	First []Identity `json:"first,omitempty"`
	// Typed is the text that a reviewer has entered in this session. Corrected is also set if a later entry has kept that name.
	Typed     string `json:"typed,omitempty"`
	Corrected bool   `json:"corrected,omitempty"`
	// KeepsName means that the customer is still called as before this entry. That name is not copied into the stored facts, so
	// that it goes with its source.
	KeepsName bool `json:"keeps_name,omitempty"`

	Organisation  bool     `json:"organisation,omitempty"`
	Nationalities []string `json:"nationalities,omitempty"`
	Document      Document `json:"document,omitzero"`
	// BirthPlace and Address are only taken from a wallet, whose issuer has signed them.
	BirthPlace string `json:"birth_place,omitempty"`
	Address    string `json:"address,omitempty"`
	// HasUnprovenSelfie means that a wallet came with a selfie that is no face on file. Later faces must still match it.
	HasUnprovenSelfie bool `json:"unproven_selfie,omitempty"`
	// Pictures holds the ids of the evidence that was accepted.
	Pictures []string `json:"pictures,omitempty"`
}

// Document is what an entry knows of an identity document.
type Document struct {
	Type   string `json:"type,omitempty"`
	Issuer string `json:"issuer,omitempty"`
	Number string `json:"number,omitempty"`
	Expiry string `json:"expiry,omitempty"`
}

// Face is the kind of picture in which an entry shows the person.
type Face string

// Kinds of face, as the state stores them.
const (
	NoFace   Face = ""
	Selfie   Face = "selfie"
	Imported Face = "imported"
	Portrait Face = "portrait"
)

// Entry is what one approval, or the bank's file, has added to a record.
type Entry struct {
	Facts
	Session, Subject string
	FromFile         bool
	AcceptedBy       Approvers
	// Names means that it has brought the name or the date of birth.
	Names bool
	// Documents and Numbers are blind indexes: of documents that were read, and of the numbers in a file.
	Documents, Numbers [][]byte
	// TakenFrom holds the sessions of the others who were on file with its document.
	TakenFrom []string

	Face Face
	// Replaced means that two people have put another face on file.
	Replaced bool
	// RevokedBy is Rules unless people have revoked it. Of a file, that retires only the face.
	RevokedBy Approvers

	// shown holds the spellings on its own document, if it keeps the customer's name instead.
	shown []Identity
}

// IsLive reports whether the entry still says who the customer is.
func (e *Entry) IsLive() bool { return e.FromFile || e.RevokedBy == Rules }

// HasFace reports whether the entry has a face that is not retired.
func (e *Entry) HasFace() bool { return e.Face != NoFace && !e.Replaced && e.RevokedBy == Rules }

// Holds reports whether the entry makes its person the holder of a document, or of a file's number.
func (e *Entry) Holds(index []byte) bool {
	return e.IsLive() && slices.ContainsFunc(slices.Concat(e.Documents, e.Numbers), func(own []byte) bool { return bytes.Equal(own, index) })
}

// Append returns the record with a newer entry. If that keeps the customer's name, it gets it here.
func (r Record) Append(e Entry) Record {
	if !e.KeepsName {
		return append(r, &e)
	}

	if current := r.Current(); current != nil {
		e.Name, e.Birth = current.Name, current.Birth
		e.shown = e.Spellings
		e.Spellings = current.Spellings
		e.Corrected = current.Corrected
	}
	return append(r, &e)
}

// Where returns the entries that fit.
func (r Record) Where(fits func(*Entry) bool) Record {
	return slices.DeleteFunc(slices.Clone(r), func(e *Entry) bool { return !fits(e) })
}

// Newest returns the newest entry that fits, or nil.
func (r Record) Newest(fits func(*Entry) bool) *Entry {
	for _, e := range slices.Backward(r) {
		if fits(e) {
			return e
		}
	}
	return nil
}

// Without returns the record without what a session has brought.
func (r Record) Without(session string) Record {
	return r.Where(func(e *Entry) bool { return e.Session != session })
}

// Current returns the entry that names the customer, or nil. An entry that has brought a name keeps its place when it is revoked,
// so that no older name returns.
func (r Record) Current() *Entry {
	named := r.Where(func(e *Entry) bool { return e.Name != "" && (e.IsLive() || e.Names) })
	if verified := named.Newest(func(e *Entry) bool { return !e.FromFile && len(e.Spellings) > 0 }); verified != nil {
		return verified
	}
	if file := named.Newest(func(e *Entry) bool { return e.FromFile }); file != nil {
		return file
	}
	return named.Newest(func(*Entry) bool { return true })
}

// anchors returns the entries from which an identity must not drift away: the last that two people have accepted, or else the
// first. A file may lack the date of birth, so the first verification after it counts too.
func (r Record) anchors() (found Record) {
	named := r.Where(func(e *Entry) bool { return len(e.Spellings) > 0 })
	if byTwo := named.Newest(func(e *Entry) bool { return e.AcceptedBy == TwoPeople }); byTwo != nil {
		return Record{byTwo}
	}

	for _, e := range named {
		found = append(found, e)
		if !e.FromFile {
			break
		}
	}
	return found
}

// HadFace reports whether an entry has ever put a face on file, even if that is retired.
func (r Record) HadFace() bool {
	return slices.ContainsFunc(r, func(e *Entry) bool { return e.Face != NoFace })
}

// Faces returns the entries to compare a face with, the best first: selfies, an imported face, and then portraits.
func (r Record) Faces() (found Record) {
	for _, kind := range []Face{Selfie, Imported, Portrait} {
		for _, e := range slices.Backward(r) {
			if e.Face == kind && e.HasFace() {
				found = append(found, e)
			}
		}
	}
	return found
}

// Nationalities returns all that the customer has had, the current ones first. Only two people remove one.
func (r Record) Nationalities() (all []string) {
	kept := r.Where(func(e *Entry) bool { return e.FromFile || e.RevokedBy != TwoPeople })
	if current := r.Current(); current != nil {
		kept = append(kept, current)
	}

	for _, e := range slices.Backward(kept) {
		for _, code := range e.Nationalities {
			if !slices.Contains(all, code) {
				all = append(all, code)
			}
		}
	}
	return all
}
