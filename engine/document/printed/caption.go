package printed

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// Text is a line of printed text, prepared for comparison with the MRZ.
type Text struct {
	Sheet *Sheet
	*Line
	// Text and score are those of the best reading.
	Text  string
	score float64
	// year is the end of text if it was joined from yearLine.
	year     string
	yearLine *Line
	// Caption is the field named by this line or by the caption next to it, or empty.
	Caption string
	// isCaption is true if the line itself contains a caption.
	isCaption bool
}

func newPrintedLine(s *Sheet, l *Line) Text {
	return Text{Sheet: s, Line: l, Text: l.Readings[0].Text, score: l.Readings[0].Score, Caption: l.names, isCaption: l.names != ""}
}

// agreement returns how well the line matches a value. If only a less likely reading matches, it assumes an
// OCR error in the best reading and returns Similar.
func (l *Text) agreement(match func(text string) Agreement) Agreement {
	if a := match(l.Text); a != "" {
		return a
	}
	for _, r := range l.Readings {
		if slices.ContainsFunc(append([]string{r.Text}, r.Alternatives...), func(text string) bool { return match(text+l.year) != "" }) {
			return Similar
		}
	}
	return ""
}

// isAbove reports whether next lies just below l, so that it could continue l's text.
func (l *Text) isAbove(next *Text) bool {
	return l.Sheet == next.Sheet && !next.isCaption && l.frame.isAbove(next.frame, 3)
}

// isCaptioned reports whether the value was found under the field's own caption.
func (f *fieldMatch) isCaptioned(field string) bool {
	return slices.ContainsFunc(f.Lines, func(l *Text) bool { return l.Caption == field })
}

// Captions of fields that are not in the MRZ or are not compared.
const (
	fieldIssue = "issue"
	fieldOther = "other"
)

// captions match field labels in English, French or Spanish, one of which accompanies the issuer's own
// language (Doc 9303-3, section 3). Spaces are ignored and the first match wins. In small print, OCR reads rn
// as m.
var captions = []struct {
	field string
	words *regexp.Regexp
}{
	{fieldOther, regexp.MustCompile(`^(.*PLACEOFBIRTH|.*LIEUDENAISS|.*LUGARDENAC|.*FAMILYNAME|.*FATHER|.*MOTHER|.*PARENTS)`)},
	{fieldSurname, regexp.MustCompile(`SU(RN|M)AME|LASTNAME|APELLIDO|^NOM$`)},
	{fieldGiven, regexp.MustCompile(`GIVENNAME|FIRSTNAME|FORENAME|PRENOM|NOMBRE|VORNAME`)},
	{fieldOther, regexp.MustCompile(`ATBIRTH|NOMDENAISS|^HO?(CHU?DE?M)?VATEN`)}, // "Họ và tên" would confirm the surname HO.
	{fieldBirth, regexp.MustCompile(`BIRTH|NAISSANCE|NACIMIENTO|GEBURTS(DATUM|TAG)|^NEE?LE$`)},
	{fieldExpiry, regexp.MustCompile(`EXPIR|VALID(UNTIL|TO|THRU)|VALABLE|CADUCIDAD|VENCIMIENTO|VALIDEZ|GUE?LTIGBIS`)},
	{fieldIssue, regexp.MustCompile(`ISSUE|DELIVR|EXPEDICION|EMISION|VALIDFROM`)},
	{fieldNumber, regexp.MustCompile(`(DOCUMENT|PASSPORT|PASSEPORT|PASAPORTE|CARD|CARTE|PERMIT)(N$|NO|NR|NUMBER|NUMERO)|NO?DU(PASSEPORT|DOCUMENT)`)},
	{fieldOther, regexp.MustCompile(`NATIONALIT|AUTHORITY|SIGNATURE|HEIGHT|PERSONAL(NO|NUMBER)|(^|[^A-Z])SEXE?$`)},
}

// captionOf returns the field that a text names.
func captionOf(text string) string {
	letters := strings.ReplaceAll(mrz.Transliterate(text), " ", "")
	if strings.Contains(letters, "DATEANDPLACEOFBIRTH") {
		return fieldBirth
	}
	for _, c := range captions {
		if c.words.MatchString(letters) {
			return c.field
		}
	}
	return ""
}

// pageRect is a rectangle aligned with the page's axes.
type pageRect struct{ left, top, right, bottom float64 }

// pageRectOf returns the rectangle of b on a page with the reading direction given by the vector right.
func pageRectOf(b geom.Box, right geom.Vec) pageRect {
	x, y := b.Centre.Dot(right), b.Centre.Dot(right.Normal())
	w, h := b.Long, b.Short
	if math.Abs(b.Along.Dot(right)) < sidewaysCosine {
		w, h = h, w
	}
	return pageRect{x - w/2, y - h/2, x + w/2, y + h/2}
}

func (f pageRect) height() float64 { return f.bottom - f.top }

// isAbove reports whether next begins below f, in the same column and less than the given number of line
// heights lower.
func (f pageRect) isAbove(next pageRect, heights float64) bool {
	h := max(f.height(), next.height())
	down := (next.top + next.bottom - f.top - f.bottom) / 2 / h
	return down > 0.4 && down < heights && math.Abs(next.left-f.left) < 1.5*h
}

// Maximum distances between a caption and its value, in line heights of the value.
const (
	captionAbove = 1.2 // vertical gap
	captionShift = 2.0 // offset of the left edges
	captionLeft  = 3.0 // horizontal gap on the same line
)

// captionDistance returns how far the caption f is above or to the left of value, in line heights of the
// value. It returns +Inf if f cannot be that value's caption.
func (f pageRect) captionDistance(value pageRect) float64 {
	h := value.height()
	above, shift := (value.top-f.bottom)/h, math.Abs(value.left-f.left)/h
	if above > -0.5 && above < captionAbove && shift < captionShift {
		return max(above, 0) + shift/2
	}
	left, offset := (value.left-f.right)/h, math.Abs(value.top+value.bottom-f.top-f.bottom)/2/h
	if left > -0.5 && left < captionLeft && offset < 0.5 {
		return max(left, 0) + offset
	}
	return math.Inf(1)
}

// Texts returns the lines that were read, with their captions. It skips MRZ lines, because the MRZ
// cannot confirm itself.
func (s *Sheet) Texts() (lines []Text) {
	for _, l := range s.LegibleLines() {
		if !looksLikeMRZ(l.Readings[0].Text) {
			lines = append(lines, newPrintedLine(s, l))
		}
	}
	for i := range lines {
		lines[i].joinDate(lines)
	}
	for i := range lines {
		nearest := math.Inf(1)
		for _, c := range lines {
			if d := c.frame.captionDistance(lines[i].frame); c.isCaption && !lines[i].isCaption && d < nearest {
				nearest, lines[i].Caption = d, c.Caption
			}
		}
	}
	return lines
}

// joinDate appends the line to the right if that completes a date: issuers leave a gap before the
// year, at which the detector ends the line.
func (l *Text) joinDate(lines []Text) {
	if ocr.DigitsOf(l.Text) == "" || len(datesIn(l.Text, true)) > 0 {
		return
	}
	for _, next := range lines {
		h := l.frame.height()
		gap := next.frame.left - l.frame.right
		year, _, _ := strings.Cut(next.Text, " ")
		if gap < -h || gap > 3*h || math.Abs(next.frame.top-l.frame.top) > h/2 || year != ocr.DigitsOf(year) || len(datesIn(l.Text+" "+year, true)) == 0 {
			continue
		}
		l.year, l.yearLine = " "+year, next.Line
		l.Text += l.year
		return
	}
}
