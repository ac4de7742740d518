package document

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// untrustedCard returns a card whose MRZ is valid, but not trusted by itself.
func untrustedCard(t *testing.T, code string) *Document {
	t.Helper()
	lines := []string{code + "UTOD231458907<<<<<<<<<<<<<<<", "7408122F3204153UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<<<<<<<<<<<<<<<<"}
	d := &Document{today: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)}
	require.NoError(t, d.setMRZ(mrz.Reading{Format: mrz.TD1, Lines: lines, Valid: true, Listed: true}))
	return d
}

func (d *Document) confirm(names ...string) {
	for _, name := range names {
		d.Fields[name] = d.Fields[name].withPrint(d.Fields[name].Value, Confirmed)
	}
}

func TestUnconfirmedAccentsMakeNoMRZTrusted(t *testing.T) {
	d := untrustedCard(t, "ID")
	d.confirm(FieldNumber, FieldSurname, FieldGiven)
	require.True(t, d.isTrusted(), "with certain names")

	given := d.Fields[FieldGiven]
	given.AccentsUnconfirmed = true
	d.Fields[FieldGiven] = given
	assert.False(t, d.isTrusted(), "with a doubtful accent")
	d.MRZ.Trusted = true
	assert.True(t, d.isTrusted(), "if the MRZ needs no confirmation")
}

func TestDoubtfulNumberOfAnMRZNeedsThePrint(t *testing.T) {
	alone, confirmed := untrustedCard(t, "ID"), untrustedCard(t, "ID")
	confirmed.confirm(FieldNumber)
	for _, d := range []*Document{alone, confirmed} {
		d.MRZ.NumberInDoubt = true
		d.withdrawDoubtfulNumber()
	}
	assert.NotContains(t, alone.Fields, FieldNumber)
	assert.Equal(t, "D23145890", alone.Uncertain[FieldNumber])
	assert.Equal(t, "D23145890", confirmed.Fields[FieldNumber].Value)
}

func TestTitleGivesTheTypeOfAnUnusualCode(t *testing.T) {
	layouts, err := layout.NewCatalogue()
	require.NoError(t, err)
	for _, c := range []struct{ code, title, want string }{
		{"TR", "TEMPORARY RESIDENCE CARD", ResidencePermit},
		{"CR", "TITRE DE SÉJOUR", ResidencePermit},
		{"TR", "Passport", Unknown},
		{"ID", "Not a residence permit", IdentityCard},
	} {
		s := &side{Document: untrustedCard(t, c.code), layouts: layouts}
		byCode := s.Type
		s.takeTypeFromTitle([]*side{s, {Document: &Document{Text: []Text{{Text: c.title}}}}})
		assert.Equal(t, c.want, s.Type, "%s with %q", c.code, c.title)
		assert.Equal(t, byCode, s.TypeByCode(), "%s: the type of the indexes", c.code)
	}
}

func TestOnlyAClearAndConfirmedMRZIsIrregular(t *testing.T) {
	for name, c := range map[string]struct{ isListed, isClear, isConfirmed, want bool }{
		"an unknown country":    {false, true, true, true},
		"one that is blurred":   {false, false, true, false},
		"one without its print": {false, true, false, false},
		"only a lack of a grid": {true, true, true, false},
	} {
		d := untrustedCard(t, "ID")
		d.MRZ.Listed = c.isListed
		d.MRZ.Clear = c.isClear
		d.Print = &PrintCheckResult{Sufficient: c.isConfirmed}
		assert.Equal(t, c.want, d.IsIrregular(), name)
	}
}
