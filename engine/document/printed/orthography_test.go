package printed

import (
	"strings"
	"testing"
)

// Most readings are the recogniser's, of specimens and drawn documents.
func TestOrthography(t *testing.T) {
	for _, c := range []struct {
		states, read, inMRZ, want string
		certain                   bool
	}{
		{"D", "MÜLLER", "MUELLER", "MÜLLER", true},
		{"D", "MÚLLER", "MUELLER", "MÜLLER", true},
		{"D", "Muller", "MUELLER", "Müller", true},
		{"D", "MUELLER", "MUELLER", "MUELLER", true},
		{"D", "GROB", "GROSS", "GROß", true},
		{"D", "Dr. Müller geb. Käs", "MUELLER", "Dr. Müller geb. Käs", true},
		{"D", "ÁLVAREZ", "ALVAREZ", "ÁLVAREZ", false}, // A foreign accent is not corrected to Ä.
		{"D ESP", "ÁLVAREZ", "ALVAREZ", "ÁLVAREZ", true},
		{"NOR", "ÁSE", "AASE", "ÅSE", true},
		{"NOR", "ÖSTENBYEN", "OESTENBYEN", "ØSTENBYEN", true},
		{"SWE", "åKESSON", "AAKESSON", "ÅKESSON", true},
		{"SWE", "ISAC", "ISAAC", "ISAC", false},
		{"GBR", "MICHAL", "MICHAEL", "MICHAL", false},
		{"GBR", "L0ES", "LOES", "LOES", true},
		{"GBR", "McDONALD", "MCDONALD", "McDONALD", true},
		{"GBR", "JOSÉ", "JOSE", "JOSÉ", false},
		{"UTO", "MÚLLER", "MUELLER", "MÜLLER", true},
		{"UTO", "SØRENSEN", "SOERENSEN", "SØRENSEN", true},
		{"UTO", "李/LI", "LI", "李/LI", true},
		{"ISL", "HAFPÓR PÁLL", "HAFTHOR PALL", "HAFÞÓR PÁLL", true},
		{"ISL", "PÓRA PETRA", "THORA", "ÞÓRA PETRA", true},
		{"ISL", "GUDRÚN", "GUDRUN", "GUDRÚN", false},
		{"LTU", "EGLÉ", "EGLE", "EGLĖ", false}, // The first E may have lost a dot too.
		{"LTU", "Jaké", "JAKE", "Jakė", false},
		{"LTU", "BASANAVIČIENE", "BASANAVICIENE", "BASANAVIČIENE", false},
		{"LVA", "PÊTERS", "PETERS", "PĒTERS", true},
		{"TUR", "ŠEN", "SEN", "ŞEN", true},
		{"TUR", "ÇAČLA", "CAGLA", "ÇAĞLA", true},
		{"TUR", "SEN", "SEN", "SEN", false},
		{"TUR", "Yılmaz", "YILMAZ", "Yılmaz", false},
		{"TUR RUS", "ŠEN", "SEN", "ŠEN", false},
		{"POL", "ŽUROWSKI", "ZUROWSKI", "ŽUROWSKI", false}, // Ż or Ź
		{"POL", "WIŚNIOWSKI", "WISNIOWSKI", "WIŚNIOWSKI", true},
		{"HRV", "DURO", "DURO", "DURO", false},
		{"SRB", "DURO", "DJURO", "ĐURO", true},
		{"SRB", "NEŠIC", "NESIC", "NEŠIC", false},
		{"SRB", "MILOŠ", "MILOS", "MILOŠ", true},
		{"HUN", "SZőKE", "SZOKE", "SZŐKE", true},
		{"HUN", "SZÜCS", "SZUCS", "SZÜCS", false}, // or Ű
		{"CZE", "RÜŽENA", "RUZENA", "RÜŽENA", false},
		{"PRT", "MAGALHÃES", "MAGALHAES", "MAGALHÃES", true},
		{"PRT", "MAGALHÁES", "MAGALHAES", "MAGALHÁES", false},
		{"PRT", "iwés", "INES", "iwés", false},
		{"FRA", "HÉLÈNE", "HELENE", "HÉLÈNE", true},
		{"ESP", "MUÑOZ", "MUNOZ", "MUÑOZ", true},
		{"TUR", "ŠEN", "", "ŞEN", true},
		{"BIH", "KOVAČEVIC", "", "KOVAČEVIC", false},
		{"D", "GROß", "", "GROß", true},
	} {
		issuer, nationality, _ := strings.Cut(c.states, " ")
		if got, certain := OrthographyOf(issuer, nationality).Check(c.read, c.inMRZ, false); got != c.want || certain != c.certain {
			t.Errorf("%s: %q for %q gives %q, certain %t; want %q, %t", c.states, c.read, c.inMRZ, got, certain, c.want, c.certain)
		}
	}
}
