package batch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/subjectref"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// onFile is what a reference finds.
type onFile struct {
	index   []byte           // blind index under which a new subject is stored
	subject *command.Subject // nil if the customer is not on file
	record  *command.Session // nil if the customer was never monitored
	sealed  []byte           // the record's identity
}

// earlierReference is what follows for a row from another form of its reference, under which the customer is on file.
type earlierReference struct {
	addsReference bool // the customer was found by it, and gets the row's reference too
	isReplaced    bool // and the row's is shown from now on
	note          string
}

// lookUp returns rows with the subjects and monitoring records of the customers who are on file.
func (in *intake) lookUp(customers ...customerfile.Customer) (page []*Row, err error) {
	err = in.s.store.State.View(func(v *state.View) error {
		for i := range customers {
			c := &Row{Customer: &customers[i], in: in}
			if err := in.lookUpRow(v, c); err != nil {
				return err
			}
			page = append(page, c)
		}
		return nil
	})
	return page, err
}

func (in *intake) lookUpRow(v *state.View, c *Row) error {
	indexes, err := in.blindIndexes(v, c.Customer)
	if err != nil {
		return err
	}
	if c.onFile, err = in.findByIndexes(v, indexes); err != nil {
		return err
	}
	in.noteErasure(v, c, c.index)
	if c.subject != nil && c.record == nil {
		c.isUnaccepted = in.hasApplication(v, c.subject.Id)
	}
	if c.Reference == "" || c.EarlierReference == "" {
		return in.lookUpPaddings(v, c)
	}
	earlier, err := in.findByReference(v, c.EarlierReference)
	if err != nil {
		return err
	}
	in.noteErasure(v, c, earlier.index)
	if earlier.record == nil || earlier.subject.Id == c.subject.GetId() {
		return nil
	}
	kept, err := in.identitiesOf(earlier)
	if err != nil || person.Differ(measurement.IdentitiesOf(queryOf(c.Customer)), kept) == person.OtherIdentity {
		return err
	}
	in.followEarlier(v, c, earlier, fmt.Sprintf("release 0.6.0 read this reference as %q", c.EarlierReference), len(kept) > 0)
	// A bank that has sessions under the earlier reference expects it in answers and webhooks.
	c.earlier.isReplaced = c.earlier.addsReference && len(v.SubjectSessionIDs(in.caller.Tenant, earlier.subject.Id, 2)) == 1
	return nil
}

// hasApplication reports whether an import has called a subject rejected, a fraud or only an applicant.
func (in *intake) hasApplication(v *state.View, subject string) bool {
	const enough = 100 // a person has few sessions
	return slices.ContainsFunc(v.SubjectSessionIDs(in.caller.Tenant, subject, enough), func(id string) bool {
		s, err := v.Session(in.caller.Tenant, id)
		return err == nil && s.GetImported().GetApplication()
	})
}

// lookUpPaddings finds a customer who is not on file under the row's number, but under the same with more or fewer leading zeros,
// which a spreadsheet drops and a number format adds.
func (in *intake) lookUpPaddings(v *state.View, c *Row) error {
	const widest = 12 // a spreadsheet shows longer numbers with an exponent
	if c.subject != nil || c.Reference == "" || strings.Trim(c.Reference, "0123456789") != "" {
		return nil
	}
	for other := strings.TrimLeft(c.Reference, "0"); len(other) <= widest && c.subject == nil; other = "0" + other {
		if other == c.Reference || other == "" {
			continue
		}
		padded, err := in.findByReference(v, other)
		if err != nil {
			return err
		}
		if in.noteErasure(v, c, padded.index); padded.subject == nil {
			continue
		}
		kept, err := in.identitiesOf(padded)
		if err != nil {
			return err
		}
		own := measurement.IdentitiesOf(queryOf(c.Customer))
		if person.Differ(own, kept) != person.OtherIdentity {
			isSame := slices.ContainsFunc(own, func(i person.Identity) bool { return i.Birth != "" && slices.Contains(kept, i) })
			in.followEarlier(v, c, padded, fmt.Sprintf("with other leading zeros, this reference is %q", other), isSame)
		}
	}
	return nil
}

// identitiesOf returns who a file has first said a customer is, or nothing if no file has, or that cannot be read.
func (in *intake) identitiesOf(f onFile) ([]person.Identity, error) {
	if f.record == nil {
		return nil, nil
	}
	u, err := in.tenant.Subject(f.subject.Id, f.subject.Key)
	if err != nil {
		return nil, err
	}
	var all []person.Identity
	if kept, err := screening.OpenIdentities(u, f.record.Id, f.sealed); err == nil {
		all = measurement.IdentitiesOf(records.FirstRow(kept))
	}
	return all, nil
}

func (in *intake) findByReference(v *state.View, reference string) (onFile, error) {
	indexes, err := subjectref.BlindIndexes(v, in.tenant, reference)
	if err != nil {
		return onFile{}, err
	}
	return in.findByIndexes(v, indexes)
}

func (in *intake) findByIndexes(v *state.View, indexes [][]byte) (f onFile, _ error) {
	f.index = indexes[0]
	known, err := subjectref.Find(v, in.caller.Tenant, indexes)
	if err != nil || len(known) == 0 {
		return f, err
	}
	f.subject = known[0]
	if f.record, err = v.MonitoringRecord(in.caller.Tenant, f.subject.Id); err == nil {
		var kept *command.Identity
		kept, err = v.Identity(in.caller.Tenant, f.record.Id)
		f.sealed = kept.GetSealed()
	}
	if errors.Is(err, state.ErrNotFound) {
		return f, nil
	}
	return f, err
}

// blindIndexes returns the indexes under which a customer may be stored. A row without a reference is
// recognised by all of its data. No reference can equal that text, because it is not UTF-8.
func (in *intake) blindIndexes(v *state.View, c *customerfile.Customer) ([][]byte, error) {
	if c.Reference != "" {
		return subjectref.BlindIndexes(v, in.tenant, c.Reference)
	}
	index, err := in.tenant.BlindIndex("subject_ref",
		fmt.Appendf(nil, "\xff%q%q%q%q%q%s", c.Kind, c.Names, births(c), c.Nationalities, c.Documents, strings.Join(c.Parties, "\n")))
	return [][]byte{index}, err
}

func (in *intake) noteErasure(v *state.View, c *Row, index []byte) {
	if in.monitor && c.erased == nil && v.WasErased(in.caller.Tenant, index) {
		c.erased = index
	}
}

// followEarlier makes a row the customer who is on file under another form of its reference. If they may be two people, or the row's own
// reference has a customer, it only leaves a note. Two subjects are never joined on the word of a file.
func (in *intake) followEarlier(v *state.View, c *Row, earlier onFile, read string, isSame bool) {
	switch isLinked := c.subject != nil && slices.Contains(v.LinkedSubjects(in.caller.Tenant, c.subject.Id), earlier.subject.Id); {
	case isLinked && c.record != nil:
		return
	case isLinked:
	case c.subject != nil || !isSame:
		c.earlier.note = fmt.Sprintf("%s, which is on file too, as %s: check whether that is the same person", read, earlier.subject.Id)
		return
	default:
		c.earlier.note = read + ", under which the customer is on file"
		c.earlier.addsReference = v.CanAddReference(earlier.subject)
		if !c.earlier.addsReference {
			c.earlier.note += ": sessions must use that, because the customer has too many references"
		}
	}
	earlier.index = c.index
	c.onFile = earlier
}
