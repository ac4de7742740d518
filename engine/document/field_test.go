package document_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"gatehouse/engine/document"
)

func merged(readings ...document.Reading) *document.Document {
	d := &document.Document{Type: document.Unknown, Fields: map[string]document.Field{}}
	for _, r := range readings {
		d.Merge(r)
	}
	return d
}

func TestMerge(t *testing.T) {
	for _, c := range []struct {
		field, barcode, print string
		agree                 bool
	}{
		{"surname", "MUELLER", "MÜLLER", true},
		{"surname", "OBRIEN", "O'BRIEN", true},
		{"surname", "MILLER", "MÜLLER", false},
		{"given_names", "ANNA", "ANNA MARIA", true},
		{"number", "D0123", "DO123", true},
		{"number", "D0123", "D0128", false},
		{"birth", "1974-08-12", "1974", true},
		{"birth", "1974-08-12", "1974-12-08", false},
	} {
		barcode := document.Reading{Source: document.FromBarcode, Values: map[string]string{c.field: c.barcode}}
		printed := document.Reading{Source: document.FromPrint, Values: map[string]string{c.field: c.print}}
		d := merged(printed, barcode)
		f := d.Fields[c.field]
		if f.Value != c.barcode || f.ValueIn(document.FromPrint) != c.print || f.Agree != c.agree || (len(d.Conflicts) == 0) != c.agree ||
			!slices.Equal(f.Sources, []document.Source{document.FromBarcode, document.FromPrint}) {
			t.Errorf("%+v: %+v, %+v", c, f, d.Conflicts)
		}
		if other := merged(barcode, printed).Fields[c.field]; !reflect.DeepEqual(f, other) {
			t.Errorf("%+v in the other order: %+v", c, other)
		}
		printed.Unsure = []string{c.field}
		if d := merged(printed, barcode); len(d.Conflicts) > 0 || !d.Fields[c.field].Agree {
			t.Errorf("%+v: an unsure value contradicts", c)
		}
	}
}

func TestChipDisagreesWithoutAConflict(t *testing.T) {
	d := merged(document.Reading{Source: document.FromMRZ, Values: map[string]string{"number": "L898902C3"}})
	differing := d.Merge(document.Reading{Source: document.FromChip, Values: map[string]string{"number": "L898902C4"}})
	if f := d.Fields["number"]; !slices.Equal(differing, []string{"number"}) || f.Agree || f.ValueIn(document.FromChip) != "L898902C4" || d.Conflicts != nil {
		t.Errorf("%v, %+v, %+v", differing, f, d.Conflicts)
	}
}

func TestStoredFieldGetsItsSources(t *testing.T) {
	var f document.Field
	if err := json.Unmarshal([]byte(`{"value":"OKONKWO","visual":"LINDQVIST","agreement":"conflicts"}`), &f); err != nil {
		t.Fatal(err)
	}
	if f.Agree || f.ValueIn(document.FromMRZ) != "OKONKWO" || f.ValueIn(document.FromPrint) != "LINDQVIST" {
		t.Errorf("%+v", f)
	}
}
