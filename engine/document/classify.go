package document

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// Kinds of document.
const (
	Passport        = "passport"
	Visa            = "visa"
	IdentityCard    = "identity_card"
	CrewCard        = "crew_card"
	DrivingLicence  = "driving_licence"
	ResidencePermit = "residence_permit"
	Unknown         = "unknown"
)

// typeOf returns the document type for a document code of Doc 9303 parts 4 to 7. The issuer chooses the
// second letter of a card's code: residence permits have AR in Germany, IR in the United Kingdom, and C1 or
// C2 in the United States.
func typeOf(f mrz.Format, code string) string {
	switch {
	case f == mrz.MRVA || f == mrz.MRVB:
		return Visa
	case code == "DL":
		return DrivingLicence
	case strings.HasPrefix(code, "R"):
		return ResidencePermit
	case code != "" && !strings.ContainsAny(code[:1], "ACIP"): // The issuer's own code says nothing.
		return Unknown
	case f == mrz.TD3, strings.HasPrefix(code, "P"), code == "IP": // IP: passport card
		return Passport
	case code == "AC":
		return CrewCard
	case code == "AR", code == "IR", code == "C1", code == "C2":
		return ResidencePermit
	}
	return IdentityCard
}

// keywords identify the type of a document without an MRZ. They are written without spaces, and the first
// match wins.
var keywords = []struct {
	kind  string
	words []string
}{
	{DrivingLicence, strings.Fields(`DRIVINGLICENCE DRIVERLICENSE DRIVERSLICENSE DRIVERSLICENCE PERMISDECONDUIRE FUHRERSCHEIN PERMISODECONDUCCION`)},
	{ResidencePermit,
		strings.Fields(`RESIDENCEPERMIT AUFENTHALTSTITEL TITREDESEJOUR PERMISODERESIDENCIA PERMESSODISOGGIORNO TITULODERESIDENCIA VERBLIJFSTITEL`)},
	{IdentityCard, strings.Fields(`IDENTITYCARD IDCARD CARTEDIDENTITE CARTENATIONALEDIDENTITE PERSONALAUSWEIS IDENTITATSKARTE IDENTITEITSKAART
		DEIDENTIDAD CARTADIIDENTITA CARTADIDENTITA CARTAODECIDADAO CITIZENCARD DOWODOSOBISTY LETERNJOFTIM`)},
	{Passport, strings.Fields(`PASSPORT PASSEPORT REISEPASS PASAPORTE PASZPORT`)},
	{Visa, strings.Fields(`VISA WIZA`)},
}

// typeByWords returns the document type whose keyword occurs in texts, or Unknown. It never guesses.
func typeByWords(texts []Text) string {
	for _, k := range keywords {
		for _, t := range texts {
			for _, folded := range mrz.TransliterateAll(t.Text) {
				if slices.ContainsFunc(k.words, func(w string) bool {
					return slices.Contains(strings.Fields(folded), w) || len(w) > len("PASSPORT") && strings.Contains(strings.ReplaceAll(folded, " ", ""), w) ||
						strings.HasSuffix(strings.ReplaceAll(folded, " ", ""), w) && len(w) > minSubstringLen
				}) {
					return k.kind
				}
			}
		}
	}
	return Unknown
}

// readLayout reads the print of a side without an MRZ, and sets its text and type. The layouts in own are
// tried before the built-in ones.
func (r *Reader) readLayout(ctx context.Context, s *side, own []*layout.Layout) (layout.Reading, error) {
	sheet, err := r.detectUpright(ctx, s)
	if err != nil {
		return layout.Reading{}, err
	}
	s.sheets = append(s.sheets, sheet)
	if err := sheet.readCardLines(ctx); err != nil {
		return layout.Reading{}, err
	}
	s.Type = typeByWords(sheet.texts())
	read := r.layouts.Read(sheet.uprightLines(), own, s.today)
	switch {
	case (s.Type == Passport || s.Type == Visa) && read.Type == "" && !slices.ContainsFunc(sheet.texts(), namesCard):
		// Except for a passport card, these have their MRZ on the same page, and a better picture will show it.
		read = layout.Reading{Outcome: layout.UnknownLayout}
	case len(read.Fields) > 0:
		if err := sheet.rereadDoubtfulValues(ctx, read); err != nil {
			return layout.Reading{}, err
		}
		read = r.layouts.Read(sheet.uprightLines(), own, s.today)
	}
	if s.Quality.IsBlurred() && (read.Outcome == layout.NoDocument || read.Outcome == layout.UnsupportedScript && read.Script == "") {
		read.Outcome = layout.Illegible
	}
	s.Type, s.Text = cmp.Or(read.Type, s.Type), sheet.texts()
	for i, t := range s.Text {
		s.Text[i].Text = read.Mask(t.Text)
	}
	return read, nil
}

func namesCard(t Text) bool {
	return slices.ContainsFunc(strings.Fields(mrz.Transliterate(strings.ReplaceAll(t.Text, "/", " "))), func(w string) bool {
		return strings.HasSuffix(w, "CARD") || w == "CARTE"
	})
}
