package printed

import (
	"slices"
	"strings"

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

// TypeByWords returns the document type whose keyword occurs in texts, or Unknown. It never guesses.
func TypeByWords(texts ...string) string {
	for _, k := range keywords {
		for _, t := range texts {
			for _, folded := range mrz.TransliterateAll(t) {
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

// IsFront reports whether a sheet, which may be nil, has a date and no sign of an MRZ.
func (s *Sheet) IsFront() bool {
	if s == nil {
		return false
	}
	dated := false
	for _, l := range s.Lines {
		text := l.first.Text
		if kind := TypeByWords(text); kind == Passport || kind == Visa || looksLikeMRZ(text) {
			return false
		}
		dated = dated || len(datesIn(text, true)) > 0
	}
	return dated
}
