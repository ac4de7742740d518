package mrz

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPersonalNumber(t *testing.T) {
	const second, names = " 7408122M3408129UTO<<<<<<<<<<<0", " ERIKSSON<<ANNA<<<<<<<<<<<<<<<<"
	const passport = "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<< L898902C36UTO7408122F1204159"
	for _, c := range []struct{ about, lines, want string }{
		{"before a check digit", "IDVNM0740123450001074012345<<7" + second + names, "001074012345"},
		{"that fills the field", "ILARE1234567897784197412345671" + second + names, "784197412345671"},
		{"in the second field", "IDBEL000001115<7027<<<<<<<<<<< 9502286F3001064BEL950228998741" + names, "95022899874"},
		{"of a card with a long number", "IDUTO000001115<70271234<<<<<<<" + second + names, ""},
		{"with a hyphen", passport + "120874<112X<<<10", "120874112X"},
		{"of a passport with a version", passport + "2101<<<<<<<<<<10", ""},
		{"of a visa", "V" + passport[1:] + "120874<112X<<<10", ""},
	} {
		r := Reading{Lines: strings.Fields(c.lines), Valid: true}
		var err error
		r.Format, err = Detect(r.Lines)
		assert.NoError(t, err, "the MRZ for a number %s", c.about)
		assert.Equal(t, c.want, r.PersonalNumber(), "the personal number %s", c.about)
		r.Valid = false
		assert.Empty(t, r.PersonalNumber(), "the personal number %s, if a check digit fails", c.about)
	}
}
