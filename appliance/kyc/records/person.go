package records

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// FactsPlace returns the location that the facts of a session's entries are bound to.
func FactsPlace(session string) keys.FieldLocation { return Place("persons", "facts", session) }

// Person returns the record of the person to whom a subject belongs.
func (s *Store) Person(tenant, subject string) (person.Record, error) {
	stored, err := state.Read(s.State, func(v *state.View) (*state.Record, error) { return v.Record(tenant, subject) })
	if err != nil {
		return nil, err
	}
	return s.OpenRecord(tenant, stored.Entries)
}

// OpenRecord decrypts the entries of a record. It leaves out those of a subject who has just been erased.
func (s *Store) OpenRecord(tenant string, stored []*command.PersonEntry) (record person.Record, err error) {
	subjectKeys := map[string]*keys.Subject{}
	for _, row := range stored {
		if subjectKeys[row.Subject] == nil {
			subjectKeys[row.Subject], err = s.SubjectKey(tenant, row.Subject)
		}
		if errors.Is(err, keys.ErrErased) || errors.Is(err, problem.New(problem.SubjectErased, "")) {
			err = nil
			continue
		}
		if err != nil {
			return nil, err
		}

		facts, err := s.openFacts(subjectKeys[row.Subject], tenant, row)
		if err != nil {
			return nil, err
		}
		record = record.Append(person.Entry{
			Facts:      facts,
			Session:    row.Session,
			Subject:    row.Subject,
			FromFile:   row.FromFile,
			AcceptedBy: person.Approvers(row.People),
			Names:      row.Names,
			Documents:  row.Documents,
			Numbers:    row.Numbers,
			TakenFrom:  row.TakenFrom,
			Face:       person.Face(row.Face),
			Replaced:   row.ReplacedAs != "",
			RevokedBy:  person.Approvers(row.RevokedBy),
		})
	}
	return record, nil
}

func (s *Store) openFacts(u *keys.Subject, tenant string, row *command.PersonEntry) (facts person.Facts, err error) {
	switch {
	case row.FromFile:
		queries, err := s.MonitoredIdentities(u, tenant, row.Session)
		return FileFacts(queries), err
	case len(row.Sealed) == 0:
		return s.deriveFacts(u, tenant, row.Session)
	}

	if err := OpenJSON(u, FactsPlace(row.Session), row.Sealed, &facts); err != nil {
		return facts, DamagedError(err, "the record of subject "+row.Subject)
	}
	return facts, nil
}

// SessionFacts returns what a session says about its customer. d and typed may be nil.
func SessionFacts(evidence []*command.Evidence, d *document.Document, typed *Identity) person.Facts {
	facts := person.Facts{Spellings: measurement.IdentityOf(d), Pictures: PictureIDs(evidence)}
	holder := measurement.HolderQuery(d)
	var shown Identity
	if len(holder.Names) > 0 {
		shown = identityOf(holder)
	}

	if typed != nil {
		shown = *typed
		facts.Typed = strings.Join([]string{typed.Name, typed.Birth, typed.Number}, "\n")
		facts.Corrected = true
		if person.Differ(typed.Forms(), facts.Spellings) == person.OtherIdentity {
			facts.Spellings = nil
		}
		facts.Spellings = append(typed.Forms(), facts.Spellings...)
	}
	facts.Name, facts.Birth = shown.Name, shown.Birth

	attributes := measurement.Attributes(d, time.Time{})
	facts.Document = person.Document{Type: attributes.DocumentType, Issuer: attributes.Issuer, Number: shown.Number}
	if d != nil {
		facts.Document.Expiry = d.Values()["expiry"]
	}
	if d.IsPID() {
		facts.BirthPlace = d.Fields[document.FieldBirthPlace].Value
		facts.Address = d.Fields[document.FieldAddress].Value
	}
	facts.Nationalities = addNationalities(nil, holder)
	if codes := measurement.Nationalities(d); len(codes) > 0 { // a document's code is more exact than its two letters
		facts.Nationalities = codes
	}
	return facts
}

// PictureIDs returns the newest evidence in each slot that can show the person.
func PictureIDs(evidence []*command.Evidence) (ids []string) {
	for _, slot := range []string{state.SlotFront, state.SlotBack, state.SlotSelfie} {
		for _, e := range slices.Backward(evidence) {
			if e.Slot == slot {
				ids = append(ids, e.Id)
				break
			}
		}
	}
	return ids
}

// FileFacts returns what the bank's files say about a customer. The first query names them. The others are the earlier rows, but
// also related parties and refused rows, which have another identity.
func FileFacts(queries []match.Query) (facts person.Facts) {
	if len(queries) == 0 {
		return facts
	}

	row := identityOf(queries[0])
	facts.Name, facts.Birth = row.Name, row.Birth
	facts.Document.Number = row.Number
	facts.Spellings = measurement.IdentitiesOf(queries[0])

	first := FirstRow(queries)
	facts.First = measurement.IdentitiesOf(first)
	facts.Organisation = queries[0].Kind == list.Organisation && first.Kind == list.Organisation

	for _, q := range queries {
		if person.Differ(measurement.IdentitiesOf(q), facts.Spellings) != person.OtherIdentity {
			facts.Nationalities = addNationalities(facts.Nationalities, q)
		}
	}
	return facts
}

// FirstRow returns the row with which the bank's files about a customer began. queries must not be empty. Earlier releases have not
// marked that row, so for them it is the oldest that has a date of birth, unlike a related party, and that was not refused.
func FirstRow(queries []match.Query) match.Query {
	if i := slices.IndexFunc(queries, func(q match.Query) bool { return q.IsFirst }); i >= 0 {
		return queries[i]
	}

	current := measurement.IdentitiesOf(queries[0])
	for _, q := range slices.Backward(queries) {
		if len(q.Births) > 0 && person.Differ(measurement.IdentitiesOf(q), current) != person.OtherIdentity {
			return q
		}
	}
	return queries[0]
}

func addNationalities(all []string, q match.Query) []string {
	for _, stored := range q.Nationalities {
		if code := string(country.Parse(stored)); !slices.Contains(all, code) {
			all = append(all, code)
		}
	}
	return all
}

const (
	// minNumber is the length below which a document's number is taken for a placeholder.
	minNumber = 5
	// maxNumbers limits the numbers that are indexed for one customer.
	maxNumbers = 8
)

// NumberIndexes returns the blind indexes of documents' numbers. A file names neither the issuer nor the type.
func NumberIndexes(t *keys.Tenant, numbers []string) (all [][]byte, err error) {
	for _, number := range numbers[:min(len(numbers), maxNumbers)] {
		plain := strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				return unicode.ToUpper(r)
			}
			return -1
		}, number)
		if len(plain) < minNumber {
			continue
		}

		index, err := t.BlindIndex("document", []byte("number "+plain))
		if err != nil {
			return nil, err
		}
		all = append(all, index)
	}
	return all, nil
}

// SuspectNumbers returns the indexes under which a finding has the numbers with some indexes. They differ from those of a customer's
// file, so that either can go without the other.
func SuspectNumbers(indexes [][]byte) (all [][]byte) {
	for _, index := range indexes {
		sum := sha256.Sum256(append([]byte("suspect "), index...))
		all = append(all, sum[:])
	}
	return all
}
