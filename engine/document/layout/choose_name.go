package layout

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// maxNameLines is the number of lines that one name may take.
const maxNameLines = 3

// run is the lines of one name, with the evidence that they belong together.
type run struct {
	lines []*segment
	score float64
}

func (r run) first() *segment { return r.lines[0] }
func (r run) last() *segment  { return r.lines[len(r.lines)-1] }

// nameSearch scores the ways to read the names of a page. A card prints the surname first and the given names below it, in one
// column and in the type of its other values, so the two are chosen together.
type nameSearch struct {
	*page
	twins  map[*segment]bool // lines that repeat a name in Cyrillic or Greek
	anchor *segment          // the line above which the layout puts the name; may be nil
	// numbered holds a licence's dates and numbers, down to the date of birth. Issuers put the names above any of them.
	numbered []*segment
}

// chooseNames chooses the surname and the given names, or one name that holds both. street may be nil.
func (p *page) chooseNames(street *segment) {
	n := nameSearch{page: p, twins: p.findTwins()}
	switch birth := p.found[Birth].in; {
	case p.above == Birth && birth != nil:
		n.anchor = &segment{line: birth.line, to: len(birth.line.Text)}
	case p.above != Birth && p.above != "":
		n.anchor = street
	}

	if birth := p.found[Birth].in; birth != nil && len(p.labels) > 0 {
		for _, s := range p.segments {
			if s.next == nil && countFunc(s.line.Text, unicode.IsDigit) >= fewDigits && s.middle() <= birth.middle() {
				n.numbered = append(n.numbered, &segment{line: s.line, to: len(s.line.Text)})
			}
		}
	}

	var announcedGiven []run
	for _, c := range slices.Concat(p.captioned[GivenNames], p.captioned[fullName]) {
		announcedGiven = append(announcedGiven, n.runs(c.in, GivenNames)...)
	}
	var options []option
	for _, given := range announcedGiven {
		options = append(options, n.option(run{}, given))
	}
	for _, s := range slices.Concat(p.segments, p.unread) {
		if !n.isNameLine(s) {
			continue
		}
		for _, whole := range n.runs(s, fullName) {
			options = append(options, n.wholeOption(whole))
		}
		for _, surname := range n.runs(s, Surname) {
			partners := append([]run{{}}, announcedGiven...)
			if next := n.next(surname.last(), 1); next != nil && next.owner == nil && n.isNameLine(next) {
				partners = append(partners, n.runs(next, GivenNames)...)
			}
			for _, given := range partners {
				options = append(options, n.option(surname, given))
			}
		}
	}
	p.choose(options, Surname, GivenNames)
}

func (n nameSearch) isNameLine(s *segment) bool {
	return announces(s, Surname, GivenNames, fullName) || (!n.twins[s] && n.mayBeName(s) && !n.isSmall(s.line))
}

func announces(s *segment, fields ...string) bool {
	return s.owner != nil && slices.Contains(fields, s.owner.field)
}

// next is nextValue without the twins.
func (n nameSearch) next(s *segment, direction float64) *segment {
	for s = n.nextValue(s, direction); n.twins[s]; {
		s = n.nextValue(s, direction)
	}
	return s
}

func (n nameSearch) isLegible(s *segment) bool {
	return len(n.candidates(s, Surname)) > 0 && (s.owner != nil || !s.line.isUnread())
}

// runs returns the lines that a name may have if it begins at s.
func (n nameSearch) runs(s *segment, field string) (all []run) {
	for r := (run{lines: []*segment{s}}); ; {
		next, score := n.continuation(r, field)
		all = append(all, r)
		if next == nil || len(r.lines) == maxNameLines {
			return all
		}
		r = run{append(slices.Clone(r.lines), next), r.score + score}
	}
}

// continuation returns the line that may continue a run, or nil, and the evidence that it does.
func (n nameSearch) continuation(r run, field string) (*segment, float64) {
	s := r.last()
	next := n.next(s, 1)
	if near := n.nextLine(s, 1, maxLeading); next == nil && !n.twins[near] {
		next = near
	}
	switch {
	case next == nil || !n.isNameLine(next):
	case announces(next, field) && !next.owner.isLabel && ((field == Surname && (s.owner != nil || n.hasTwoSurnames())) ||
		fold(next.owner.text()).key == "MIDDLENAME"):
		return next, announced
	case next.owner != nil || (field == fullName && r.first().owner == nil):
	case field == Surname && len(r.lines) == 1 && n.hasTwoSurnames():
		return next, when(n.isLegible(next), strong)
	case !n.areApart(s, next) && isLikeSize(s, next) && n.isLegible(next) && isInCapitals(s.text()) == isInCapitals(next.text()):
		return next, 2 * weak
	case field == fullName && isLikeSize(s, next) && next.middle()-s.middle() < maxBelow*s.height() && !n.hasCaption(next):
		return next, 0 // It may as well be another field.
	}
	return nil, 0
}

func isLikeSize(a, b *segment) bool { return math.Abs(a.height()/b.height()-1) < 0.33 }

// areApart reports whether the lower of two lines begins another field: there is room between them, or it has a caption.
func (n nameSearch) areApart(upper, lower *segment) bool {
	above, beside := n.stacked(lower, -1, maxLeading), n.neighbour(lower, -1)
	isCaptioned := (above != nil && above.isMark()) || (beside != nil && beside.isMark() && lower.left()-beside.right() < 6*lower.height())
	return !adjoins(upper, lower) || isCaptioned || (n.hasIllegibleCaption(upper) && n.hasIllegibleCaption(lower))
}

// option scores a surname with its given names. Either may have no lines.
func (n nameSearch) option(surname, given run) option {
	o := option{surname.score + given.score, map[string]candidate{}}
	hasCaption := map[string]bool{}
	for field, r := range map[string]run{Surname: surname, GivenNames: given} {
		if r.lines != nil {
			o.values[field], hasCaption[field] = n.join(r), r.first().owner != nil
			o.score += n.nameCaptionScore(field, r)
		}
	}
	if slices.ContainsFunc(surname.lines, func(s *segment) bool { return slices.Contains(given.lines, s) }) {
		return option{score: -announced}
	}

	if surname.lines != nil {
		o.score += n.surnameScore(surname, given)
	}
	switch {
	case surname.lines == nil || given.lines == nil:
		isAmbiguous := slices.ContainsFunc(slices.Concat(surname.lines, given.lines), func(s *segment) bool { return announces(s, fullName) })
		o.score -= when(len(given.lines) > 1, strong) // Its first line may be the surname.
		o.score -= when(isAmbiguous, announced) + when(!hasCaption[Surname] && !hasCaption[GivenNames], strong)
	case !hasCaption[Surname] || !hasCaption[GivenNames]:
		o.score += n.pairScore(surname, given)
	}
	return o
}

// nameCaptionScore returns what its caption says about a run as a field. "Name" may stand for either part.
func (n nameSearch) nameCaptionScore(field string, r run) float64 {
	s := r.first()
	words := len(strings.Fields(s.text()))
	switch {
	case s.owner == nil:
		return -when(!n.isLegible(s), margin)
	case s.owner.field == field:
		return s.owner.weight() - when(n.captioned[field][0].in != s, announced-announcedAgain)
	case s.owner.field == fullName && n.names == "" && len(n.labels) == 0 && !strings.Contains(s.text(), ","):
		if words == 1 || (words == 2 && field == GivenNames) {
			return s.owner.weight()
		}
	}
	return -announced
}

// weight returns the evidence of a name's caption. One that is mostly guessed may be that of the other name.
func (s *segment) weight() float64 {
	return announced - when(!s.isLabel && s.line.Score < minScore, announced-announcedAgain)
}

// surnameScore returns the evidence for the place and the length of a surname.
func (n nameSearch) surnameScore(surname, given run) (score float64) {
	var below *segment
	if given.lines != nil {
		below = given.first()
	}
	isHeld := below != nil && below.owner != nil
	if n.hasTwoSurnames() {
		mayLackOne := len(surname.lines) == 1 && !strings.Contains(surname.first().text(), " ") && (!isHeld || !n.isSingleSurname(surname.first(), below))
		mayHaveGiven := len(surname.lines) > 1 && below == nil && surname.last().owner == nil
		score -= when(mayLackOne || mayHaveGiven || n.hasEmptyFieldAbove(surname.first()), announced)
		if above := n.next(surname.first(), -1); len(surname.lines) == 1 && above != nil && n.isNameLine(above) && !n.isTitle(above) {
			score -= announced
		}
	}
	if next := n.next(surname.last(), 1); below == nil && !n.hasMark(GivenNames) && !n.hasTwoSurnames() { // They must be somewhere.
		above := n.next(surname.first(), -1)
		isBelowName := above != nil && above.owner == nil && n.isNameLine(above) && n.isLegible(above)
		hasSecondLine := len(surname.lines) > 1 || (next != nil && n.isNameLine(next) && adjoins(surname.last(), next))
		caption := surname.first().owner // A blurred one may be what is left of "Surname and given names".
		score -= when(isBelowName || (hasSecondLine && (caption == nil || caption.line.isUnsure() || n.hasIllegibleRest(caption))), strong)
	}
	if surname.first().owner != nil || (n.hasTwoSurnames() && surname.last().owner != nil) {
		return score
	}
	mayHoldGiven := len(surname.lines) > 1 && !isHeld && !n.hasTwoSurnames() // What follows may be a place.
	return score + n.topScore(surname.first(), isHeld) - when(hasInnerComma(surname.first()), strong) - when(mayHoldGiven, strong+weak)
}

// topScore returns the evidence against a line without a caption as the first of the names. isHeld means that a caption below it has
// placed the names.
func (n nameSearch) topScore(s *segment, isHeld bool) float64 {
	above, birth := n.next(s, -1), n.found[Birth].in
	isBelowName := above != nil && n.isNameLine(above) && !n.isTitle(above) && (n.anchor == nil || n.isLegible(above))
	isPlaced := isHeld || n.anchor != nil
	return -when(isBelowName, strong) -
		when(n.hasEmptyFieldAbove(s), strong) -
		when(n.isTitle(s) && !hasInnerComma(s) && n.anchor == nil, 2*weak) -
		when(!isPlaced && !n.hasCaption(s) && !n.isAboveNumber(s), 2*weak) -
		when(!isPlaced && birth == nil, 2*weak) -
		when(!isHeld && n.above != "address" && birth != nil && s.middle() > birth.middle(), announced)
}

// pairScore returns the evidence that two runs, which have at most one caption, are the surname and the given names.
func (n nameSearch) pairScore(surname, given run) float64 {
	upper, lower := surname.last(), given.first()
	isAmbiguous := (announces(surname.first(), fullName) && surname.first().owner.weight() == announced) || announces(lower, fullName)
	hasNoCaption := surname.first().owner == nil && lower.owner == nil
	switch {
	case n.next(upper, 1) != lower, n.names == whole, n.skipsField(upper, lower), isAmbiguous && adjoins(upper, lower):
		return -announced
	case hasNoCaption && n.above != "" && !n.reachesAnchor(given.last(), 1):
		return -announced
	}

	// One caption, or none, may stand for two close lines.
	isExpected := (n.hasMark(GivenNames) && len(n.captioned[GivenNames]) == 0 && !hasNoCaption) || len(n.labels) > 0 ||
		n.kind == residencePermit || strings.HasSuffix(upper.text(), ",")
	isOtherCase := !hasNoCaption && isInCapitals(upper.text()) && !isInCapitals(lower.text())
	mayHoldSurname := hasNoCaption && len(n.labels) > 0 && len(given.lines) > 1 && !n.areApart(upper, lower)
	return margin -
		when(mayHoldSurname, strong+weak) +
		when(n.areApart(upper, lower) || isExpected || isOtherCase, 2*weak) -
		when(!n.areApart(upper, lower) && !isExpected && !isOtherCase, weak/2.0) -
		when(!isLikeSize(upper, lower) && lower.owner == nil, weak) -
		when(hasNoCaption, weak)
}

// reachesAnchor reports whether a line is at most so many names above the anchor, or above a licence's dates and numbers.
func (n nameSearch) reachesAnchor(s *segment, names int) bool {
	return n.reaches(n.anchor, s, names) || slices.ContainsFunc(n.numbered, func(at *segment) bool { return n.reaches(at, s, names) })
}

func (n nameSearch) reaches(anchor, s *segment, names int) bool {
	const reach = 3.2 // heights. A licence leaves room for a second line of each name.
	for at := anchor; at != nil && names > 0; {
		at = n.stacked(at, -1, reach)
		switch {
		case at == nil || at == s:
			return at == s
		case at.isMark() && at.field == other && at.next == nil: // the caption of the line below
		case len(n.candidates(at, fullName)) > 0:
			names--
		default:
			return false
		}
	}
	return false
}

func hasInnerComma(s *segment) bool { return strings.Contains(strings.Trim(s.text(), ", "), ",") }

// wholeOption scores a run as surname and given names in one.
func (n nameSearch) wholeOption(r run) option {
	s, c := r.first(), n.join(r)
	beginsWithSurname := n.labels["1,2"] != "" || (s.owner != nil && slices.ContainsFunc(n.segments, isSurnameFirst))
	if len(c.lines) > 1 && beginsWithSurname && !strings.Contains(c.Value.Value, ",") {
		c.Value.Value = strings.Replace(c.Value.Value, c.lines[0].Value.Value, c.lines[0].Value.Value+",", 1)
	}
	c.isWhole = true
	o := option{r.score + n.nameCaptionScore(fullName, r), map[string]candidate{Surname: c}}
	if s.owner != nil {
		return o
	}

	const withParents = 3 // names
	next, isPhrase := n.next(s, 1), len(strings.Fields(strings.ReplaceAll(s.text(), ",", " "))) > 1
	isAboveBirth := next != nil && n.found[Birth].in != nil && next.line == n.found[Birth].in.line && !n.skipsField(s, next)
	beside := n.neighbour(s, 1)
	switch {
	case len(n.captioned[fullName])+len(n.captioned[Surname])+len(n.captioned[GivenNames]) > 0:
		o.score -= announced
	case n.names == whole && n.reachesAnchor(s, withParents): // A parent's name follows the holder's. An unsure line may be in another script.
		o.score += strong - when(s.line.Score < sureScore && !n.reachesAnchor(s, 1), 2*weak)
	case n.names != "" && isPhrase && n.reachesAnchor(s, 1):
		o.score += strong
	case n.above != "" || n.names != "" || !isPhrase:
		o.score -= strong
	case hasInnerComma(s), isAboveBirth && (beside == nil || !n.isNameLine(beside)):
		o.score += strong - weak
	}
	o.score += n.topScore(s, false)
	return o
}

var surnameFirstCaption = regexp.MustCompile(`(?i)^(su(rn|m)ame ?and|name ?und|nom ?et)`)

// isSurnameFirst reports whether a segment is a caption that announces the surname and then the given names.
func isSurnameFirst(caption *segment) bool {
	return caption.isMark() && surnameFirstCaption.MatchString(caption.line.Text)
}

// join returns the name that a run spells. It has no value if a line is illegible.
func (n nameSearch) join(r run) candidate {
	var lines []candidate
	for _, s := range r.lines {
		if !n.isLegible(s) {
			return candidate{in: r.first()}
		}
		c := n.candidates(s, Surname)[0]
		c.Unsure = c.Unsure || s.owner == nil
		lines = append(lines, c)
	}
	return joinLines(lines)
}

func joinLines(lines []candidate) candidate {
	name := lines[0]
	for _, c := range lines[1:] {
		name.Value = Value{name.Value.Value + " " + c.Value.Value, name.Printed + " " + c.Printed, true}
	}
	name.lines = lines
	return name
}

// hasIllegibleRest reports whether a caption goes on in its row with words that were not understood.
func (p *page) hasIllegibleRest(caption *segment) bool {
	next := p.neighbour(caption, 1)
	return next != nil && next.field == translation && next.left()-caption.right() < 2*caption.height()
}
