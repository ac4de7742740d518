package measurement

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
)

func TestExpectedNameWithACutMRZ(t *testing.T) {
	cut := mrz.Fields{Surname: "PAPAKONSTANTINOPOULOU", GivenNames: "T", NameTruncated: true}
	d := &document.Document{MRZ: &mrz.Reading{Fields: cut},
		Fields: map[string]document.Field{"given_names": {Value: "T", Visual: "ÞÓRA", Agreement: document.Confirmed}}}
	for name, want := range map[string]bool{"Þóra Papakonstantinopoulou": true, "Thora Papakonstantinopoulou": true, "Tamara Papakonstantinopoulou": false} {
		if got := (ExpectedIdentity{Name: name}).sameName(d.Identity()); got != want {
			t.Errorf("%s: %t, want %t", name, got, want)
		}
	}
}

// The given names that the MRZ truncates are screened, even if the printed surname was not found.
func TestHolderQueryWithACutMRZ(t *testing.T) {
	d := &document.Document{MRZ: &mrz.Reading{Fields: mrz.Fields{Surname: "PAPAS", GivenNames: "T", NameTruncated: true}},
		Fields: map[string]document.Field{"given_names": {Value: "T", Visual: "ÞÓRA", Agreement: document.Similar}}}
	if got, want := HolderQuery(d).Names, []string{"ÞÓRA PAPAS", "PÓRA PAPAS", "T PAPAS"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// The first name of the query is shown. It has no unconfirmed accent, but the reading is screened too.
func TestHolderQueryWithUnconfirmedAccents(t *testing.T) {
	for _, c := range []struct {
		inMRZ, read string
		want        []string
	}{
		{"BOZENA", "BOŽENA", []string{"BOZENA WOŚ", "BOŽENA WOŚ", "BOZENA WOS"}},
		{"BO", "BOŽENA", []string{"BOZENA WOŚ", "BOŽENA WOŚ", "BO WOS"}},
	} {
		d := &document.Document{MRZ: &mrz.Reading{Fields: mrz.Fields{Surname: "WOS", GivenNames: c.inMRZ, NameTruncated: c.inMRZ == "BO"}},
			Fields: map[string]document.Field{
				"surname":     {Value: "WOS", Visual: "WOŚ", Agreement: document.Confirmed},
				"given_names": {Value: c.inMRZ, Visual: c.read, Agreement: document.Confirmed, AccentsUnconfirmed: true},
			}}
		if got := HolderQuery(d).Names; !slices.Equal(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
		p := printedFields(d)
		assert.False(t, p[0].AccentsUnconfirmed, "printedFields[0].AccentsUnconfirmed")
		assert.Equal(t, PrintedField{"given_names", Confirmed, c.inMRZ, c.read, true}, p[1], "printedFields[1]")
	}
}
