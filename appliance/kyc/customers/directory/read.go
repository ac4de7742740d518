package directory

import (
	"cmp"
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// customer is what the directory has read of one subject.
type customer struct {
	subject, person string // person is the first subject of that person, or empty
	words           words
	row             *Row
	isUnreadable    bool
}

// read decrypts a customer. It needs no lock. Error: keys.ErrSealed.
func (d *Directory) read(tenant, subject string, describe Describe) (c customer, err error) {
	store := d.store.ForOnePerson()
	c.subject = subject
	c.words, c.person, err = readWords(store, tenant, subject)
	if c.person == subject {
		var failed error
		c.row, failed = describe(store, subject)
		err = errors.Join(err, failed)
	}

	switch {
	case errors.Is(err, keys.ErrSealed):
		return customer{}, err
	case errors.Is(err, problem.New(problem.SubjectErased, "")), errors.Is(err, problem.New(problem.NotFound, "")):
		c.words, c.row = nil, nil
	default:
		c.isUnreadable = err != nil
	}
	return c, nil
}

// readWords returns the words by which a customer is found, and the first subject of that person. After an error, the words
// are those that could be read.
func readWords(store *records.Store, tenant, subject string) (w words, person string, err error) {
	u, row, err := store.Subject(tenant, subject)
	if err != nil || !state.IsPerson(row) {
		return nil, "", err
	}
	w.addID(subject)
	reference, err := records.OpenReference(u, row)
	w.addCode(reference)
	var sessions []string
	err = errors.Join(err, store.State.View(func(v *state.View) error {
		sessions = v.SubjectSessionIDs(tenant, subject, records.MaxSessionsRead)
		return nil
	}))
	for _, session := range sessions {
		w.addID(session)
		err = errors.Join(err, w.readSession(store, u, tenant, session))
	}
	return w, cmp.Or(row.Person, row.Id), err
}

func (w *words) readSession(store *records.Store, u *keys.Subject, tenant, session string) error {
	row, err := store.Session(tenant, session)
	if err != nil {
		return err
	}

	var shown words
	err = shown.readIdentities(store, u, tenant, session)
	if state.IsStranger(row) || (row.Marks.GetOtherIdentity() && !state.IsOnFile(row)) {
		w.addStrangers(session, shown)
	} else {
		*w = append(*w, shown...)
	}
	return errors.Join(err, w.readMetadata(u, row))
}

func (w *words) readIdentities(store *records.Store, u *keys.Subject, tenant, session string) error {
	h, err := store.History(u, tenant, session)
	if err != nil {
		return err
	}
	for _, q := range h.Queries {
		for _, name := range q.Names {
			w.addName(name)
		}
		for _, birth := range q.Births {
			w.addBirth(birth.String())
		}
		for _, number := range q.Documents {
			w.addCode(number)
		}
	}
	return nil
}

// maxMetadataValue is the longest metadata value that is indexed, in bytes. It admits account numbers, UUIDs and
// e-mail addresses, but no prose.
const maxMetadataValue = 64

func (w *words) readMetadata(u *keys.Subject, row *command.Session) error {
	if len(row.Metadata) == 0 {
		return nil
	}
	metadata, err := records.OpenMetadata(u, row)
	for _, value := range metadata {
		if len(value) <= maxMetadataValue {
			w.addCode(value)
		}
	}
	return err
}
