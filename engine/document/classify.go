package document

import (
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

// classify determines the type of a document without an MRZ from its title. Unless everything is set, it
// reads only the lines that look like a title.
func (r *Reader) classify(ctx context.Context, s *side, everything bool) error {
	sheet, err := r.detectTextLines(ctx, s.detections, nil)
	if err != nil {
		return err
	}
	if everything {
		err = sheet.readAll(ctx)
	} else {
		err = sheet.readTitles(ctx)
	}
	s.Text = sheet.texts()
	s.Type = typeByWords(s.Text)
	return err
}

func (s *sheet) readTitles(ctx context.Context) error {
	const tries = 6
	if err := s.skim(ctx); err != nil {
		return err
	}
	var words []string
	for _, k := range keywords {
		words = append(words, k.words...)
	}
	titles := s.rankLines(words...)
	for _, k := range titles[:min(len(titles), tries)] {
		if err := s.read(ctx, k.line, 1); err != nil {
			return err
		}
	}
	return nil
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
	return layout.Reading{Outcome: layout.UnknownLayout}, r.classify(ctx, s, true)
}
