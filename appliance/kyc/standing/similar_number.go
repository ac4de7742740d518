package standing

import (
	"bytes"
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// This file finds documents by a number that may be misread, with I as 1 or O as 0. Such a match is only a contact, which a person
// weighs. It shares no finding, and puts no document on anybody's record.

const (
	// maxLookAlikes bounds the numbers that are looked up. It covers every reading of a number with seven look-alikes, and one or two
	// wrong ones among eleven.
	maxLookAlikes = 128
	// uncertainTag begins the index of an uncertain number, so that it is known among a session's marks. A keyed hash does not by chance.
	uncertainTag = "uncertain"
)

// similarNumbers is how an applicant is found by, and finds, the numbers that only look like theirs.
type similarNumbers struct {
	own    [][]byte // the index that an uncertain number leaves behind
	sought [][]byte
}

// similarNumbersOf returns the indexes for a document, which may be nil. A certain number is stored as it was read, and a keyed hash
// cannot be folded afterwards, so each way to read the number is looked up. That also finds what earlier releases have stored.
func (s *Service) similarNumbersOf(tenant string, d *document.Document) (n similarNumbers, _ error) {
	if d == nil {
		return n, nil
	}
	number, certain := d.Uncertain[document.FieldNumber], CertainIdentity(d)
	if certain != nil {
		number = certain.Number
	}
	if test, err := s.Store.TestKind(tenant); number == "" || aadhaar.IsMasked(number) || test != "" || err != nil {
		return n, err
	}
	t, err := s.Store.TenantKey(tenant)
	if err != nil {
		return n, err
	}

	folded, err := documentIndex(t, d, mrz.FoldLookAlikes(number))
	if err != nil {
		return n, err
	}
	copy(folded, uncertainTag)
	if certain == nil {
		n.own = [][]byte{folded}
	}
	n.sought = [][]byte{folded}
	if certain != nil && (d.MRZ != nil || d.Layout == "") { // Only print was ever stored with a look-alike.
		return n, nil
	}

	for _, other := range mrz.LookAlikeNumbers(number, maxLookAlikes) {
		index, err := documentIndex(t, d, other)
		if err != nil {
			return n, err
		}
		imported, err := records.NumberIndexes(t, []string{other})
		if err != nil {
			return n, err
		}
		n.sought = append(append(n.sought, index), records.SuspectNumbers(imported)...)
	}
	return n, nil
}

// documentIndex returns the blind index of a document's issuer and type, with a number.
func documentIndex(t *keys.Tenant, d *document.Document, number string) ([]byte, error) {
	issuer := d.Fields[document.FieldIssuer].Value
	if d.MRZ != nil {
		issuer = d.MRZ.Fields.Issuer
	}
	return t.BlindIndex("document", []byte(issuer+"\x00"+number+"\x00"+d.TypeByCode()))
}

// certainDocuments returns the indexes of a session's documents, without those of uncertain numbers.
func certainDocuments(x *command.Session) [][]byte {
	return slices.DeleteFunc(slices.Clone(x.Marks.GetDocuments()), func(index []byte) bool { return bytes.HasPrefix(index, []byte(uncertainTag)) })
}
