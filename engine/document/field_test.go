package document_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"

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
		assert.Equal(t, c.barcode, f.Value, "%+v: Value", c)
		assert.Equal(t, c.print, f.ValueIn(document.FromPrint), "%+v: ValueIn", c)
		assert.Equal(t, c.agree, f.Agree, "%+v: Agree", c)
		assert.Equal(t, c.agree, len(d.Conflicts) == 0, "%+v: length of Conflicts == 0: %+v", c, d.Conflicts)
		assert.Equal(t, []document.Source{document.FromBarcode, document.FromPrint}, f.Sources, "%+v: Sources", c)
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
	f := d.Fields["number"]
	assert.Equal(t, []string{"number"}, differing, "differing")
	assert.False(t, f.Agree, "Agree")
	assert.Equal(t, "L898902C4", f.ValueIn(document.FromChip), "ValueIn")
	assert.Nil(t, d.Conflicts, "Conflicts")
}

func TestStoredFieldGetsItsSources(t *testing.T) {
	var f document.Field
	if err := json.Unmarshal([]byte(`{"value":"OKONKWO","visual":"LINDQVIST","agreement":"conflicts"}`), &f); err != nil {
		t.Fatal(err)
	}
	assert.False(t, f.Agree, "Agree")
	assert.Equal(t, "OKONKWO", f.ValueIn(document.FromMRZ), "ValueIn")
	assert.Equal(t, "LINDQVIST", f.ValueIn(document.FromPrint), "ValueIn")
}
