package document

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/barcode"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document/mrz"
)

// Barcode describes the barcode that a document's fields were read from, or why they could not be.
type Barcode struct {
	Format barcode.Format `json:"format,omitempty"`
	// Standard is aamva or aadhaar.
	Standard string `json:"standard,omitempty"`
	// Signature is none, unverified, valid or invalid. Unless it is valid, the barcode proves no more than the print.
	Signature aadhaar.Signature `json:"signature,omitempty"`
	// Problem says why a barcode gave no fields. It contains no personal data.
	Problem string `json:"problem,omitempty"`
	// Created is as in aadhaar.Card.
	Created time.Time `json:"created_at,omitzero"`
	// Portrait and Digest are as in aadhaar.Card. They are not stored.
	Portrait []byte `json:"-"`
	Digest   []byte `json:"-"`
}

// IsSigned reports whether the issuer's signature of the barcode was verified.
func (b *Barcode) IsSigned() bool { return b != nil && b.Signature == aadhaar.Valid }

// IsAltered reports whether the barcode's data was changed after the issuer signed it.
func (b *Barcode) IsAltered() bool { return b != nil && b.Signature == aadhaar.Invalid }

const (
	standardAAMVA   = "aamva"
	standardAadhaar = "aadhaar"
)

// barcodeData is what one barcode says.
type barcodeData struct {
	Barcode
	values    map[string]string
	kind      string
	truncated map[string]bool // by field
}

// rank orders the barcodes of one document. An Aadhaar letter can have an unsigned code beside the signed one, and a finding
// must not be hidden by another code.
func (b *barcodeData) rank() int {
	if b == nil {
		return -1
	}
	return slices.Index([]aadhaar.Signature{"", aadhaar.Unsigned, aadhaar.Unverified, aadhaar.Valid, aadhaar.Invalid}, b.Signature)
}

// isFinal reports whether the document can have no better barcode.
func (b *barcodeData) isFinal() bool {
	return b != nil && b.Problem == "" && (b.Standard == standardAAMVA || b.Signature != aadhaar.Unsigned)
}

// readBarcodes merges the best barcode of all sides into d, which holds their printed fields. It begins with the last side,
// where most cards have theirs.
func (d *Document) readBarcodes(ctx context.Context, sides []*side, uidai []*x509.Certificate) {
	var best *barcodeData
	for _, s := range slices.Backward(sides) {
		for _, b := range s.scanBarcodes(ctx, uidai) {
			if b.rank() > best.rank() {
				best = b
			}
		}
		if best.isFinal() {
			break
		}
	}
	if best != nil {
		d.mergeBarcode(best)
	}
}

// scannedBarcodes is the result of barcode.Scan.
type scannedBarcodes struct {
	symbols []barcode.Symbol
	err     error
}

func (s *side) scanBarcodes(ctx context.Context, uidai []*x509.Certificate) (all []*barcodeData) {
	if s.barcodes == nil {
		symbols, err := barcode.Scan(ctx, s.whole.Picture, isFinalSymbol)
		if ctx.Err() != nil {
			return nil
		}
		s.barcodes = &scannedBarcodes{symbols, err}
	}
	for _, symbol := range s.barcodes.symbols {
		all = append(all, parseBarcode(symbol, uidai))
	}
	if errors.Is(s.barcodes.err, barcode.ErrDamaged) {
		all = append(all, &barcodeData{Barcode: Barcode{Problem: s.barcodes.err.Error()}})
	}
	return all
}

// parseBarcode returns nil if the symbol holds something else than the holder's data, such as a link.
func parseBarcode(s barcode.Symbol, uidai []*x509.Certificate) *barcodeData {
	b := &barcodeData{Barcode: Barcode{Format: s.Format}}
	var err error
	if s.Format == barcode.PDF417 {
		err = b.parseAAMVA(s.Text)
	} else {
		err = b.parseAadhaar(s.Text, uidai)
	}
	switch {
	case errors.Is(err, barcode.ErrNotAAMVA), errors.Is(err, aadhaar.ErrOther):
		return nil
	case err != nil:
		b.Problem = err.Error()
	}
	return b
}

func (b *barcodeData) parseAAMVA(text string) error {
	b.Standard = standardAAMVA
	c, err := barcode.ParseAAMVA(text)
	if err != nil {
		return err
	}
	b.Signature, b.kind = aadhaar.Unsigned, IdentityCard
	b.truncated = map[string]bool{FieldSurname: c.SurnameTruncated, FieldGiven: c.GivenNamesTruncated}
	b.values = map[string]string{
		FieldIssuer:  c.Country,
		FieldNumber:  c.Number,
		FieldSurname: c.Surname,
		FieldGiven:   c.GivenNames,
		FieldSex:     c.Sex,
		FieldBirth:   c.Birth,
		FieldIssued:  c.Issued,
		FieldExpiry:  c.Expiry,
		FieldAddress: c.Address,
	}
	if c.Licence {
		b.kind = DrivingLicence
	}
	if c.Lifelong {
		b.values[FieldExpiry] = NoExpiry
	}
	return nil
}

func (b *barcodeData) parseAadhaar(text string, uidai []*x509.Certificate) error {
	b.Standard = standardAadhaar
	c, err := aadhaar.Parse(text, uidai)
	if err != nil {
		return err
	}
	b.Signature, b.kind = c.Signature, IdentityCard
	b.Portrait, b.Digest = c.Portrait, c.Digest
	b.Created = c.Created
	b.values = map[string]string{FieldIssuer: "IND", FieldNumber: c.Number, FieldSurname: c.Name, FieldSex: c.Sex, FieldBirth: c.Birth,
		FieldAddress: c.Address}
	return nil
}

// mergeBarcode adds a barcode's values to the printed ones, after setting aside the differences that genuine cards have.
func (d *Document) mergeBarcode(b *barcodeData) {
	if d.Barcode = &b.Barcode; b.Problem != "" {
		return
	}
	if b.Standard == standardAadhaar {
		d.OneSided = true
		// The card never expires, but the code does not say so, and its signature must not seem to cover that.
		d.Merge(Reading{Source: FromPrint, Values: map[string]string{FieldExpiry: NoExpiry}})
		d.maskFields() // Only the last four digits can be compared.
	}
	if b.IsSigned() {
		d.holdPrintTo(b.values)
	}
	// Addresses are abbreviated freely, and a replacement card may print another date of issue than it encodes.
	excused := []string{FieldAddress, FieldIssued}
	printedName := d.Fields[FieldGiven].Value + " " + d.Fields[FieldSurname].Value
	if b.values[FieldGiven] == "" && d.Fields[FieldGiven].Value != "" && hasSameWords(b.values[FieldSurname], printedName) {
		delete(b.values, FieldSurname) // Only the print divides the name.
	} else if b.IsSigned() && d.Fields[FieldGiven].Value != "" { // Otherwise the print would add a name to the signed one.
		delete(d.Fields, FieldGiven)
		d.Fields[FieldSurname] = newField(FromPrint, strings.TrimSpace(printedName))
	}
	for _, name := range []string{FieldSurname, FieldGiven} {
		switch printed, encoded := d.Fields[name].Value, b.values[name]; {
		case printed == "" || encoded == "" || d.compareValues(name, encoded, printed, FromPrint).Agrees():
		case b.truncated[name] && abbreviates(encoded, printed, true):
			delete(b.values, name) // Screening needs the whole name.
		case abbreviates(printed, encoded, len(printed) >= minCutName) && (name == FieldGiven || len(printed) >= minCutName):
			excused = append(excused, name)
		}
	}
	d.Merge(Reading{Source: FromPrint, Unsure: excused})
	d.Merge(Reading{Source: FromBarcode, Type: b.kind, Values: b.values, Signed: b.IsSigned()})
	if b.IsSigned() {
		d.dropUnsigned()
	}
}

func isFinalSymbol(s barcode.Symbol) bool { return parseBarcode(s, nil).isFinal() }

// minCutName is the length from which a printed name may have been cut off for lack of room.
const minCutName = 20

// abbreviates reports whether short is the name full with later words left out or reduced to initials. If cut is set, any word
// may be shortened.
func abbreviates(short, full string, cut bool) bool {
	words, whole := nameWords(short), nameWords(full)
	if len(words) == 0 || len(words) > len(whole) {
		return false
	}
	for i, w := range words {
		if w != whole[i] && !(strings.HasPrefix(whole[i], w) && (cut || i > 0 && len(w) == 1)) {
			return false
		}
	}
	return true
}

func hasSameWords(a, b string) bool {
	return slices.Equal(slices.Sorted(slices.Values(nameWords(a))), slices.Sorted(slices.Values(nameWords(b))))
}

func nameWords(name string) []string { return strings.Fields(mrz.Transliterate(name)) }
