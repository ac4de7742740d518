package mrz

import (
	"math"
	"slices"
	"sort"
	"strings"
)

// Probabilities are a recogniser's peak probabilities of the 37 characters at
// one position.
type Probabilities [Symbols]float32

// Repair is one changed character.
type Repair struct {
	Line int    `json:"line"` // from 0
	Pos  int    `json:"pos"`  // from 0
	From string `json:"from"`
	To   string `json:"to"`
	Why  string `json:"why"`
	// Cost is the evidence against the change, in nats. It is 0 if the format alone implies the change.
	Cost float64 `json:"cost"`
}

// Reasons for a repair.
const (
	WhyDocumentCode = "document code"
	WhyFiller       = "filler"
	WhyCheckDigit   = "check digit" // followed by the check's name
)

// Limits of the repair, in nats of evidence (−ln p). Found on 306 line images
// and 16 photographs of specimens.
const (
	floorProbability   = 1e-5 // lower values are model noise
	digitConfusion     = 5.0  // maximum cost of a known confusion under a check digit
	digitLimit         = 6.5  // maximum cost of one change under a check digit
	unconfirmedLimit   = 3.5  // maximum cost of a change that no valid composite check confirms
	runnerUpDistance   = 0.7  // a fix is rejected as ambiguous if the runner-up is this close
	unconfirmedPenalty = 3.0  // ranks candidates that the composite does not confirm last
	fillerDoubt        = 0.02 // minimum P(<) to turn a lone letter in a name into a filler
	sureLetter         = 0.9  // minimum probability of a letter that is kept where only fillers belong
	maxCandidates      = 30   // single changes considered, and their pairs
)

// confusions are groups of characters that recognisers mistake for each other
// in OCR-B.
var confusions = buildConfusions("0ODQ", "1ILJ", "8B", "5S", "2Z", "6G", "7T1", "K<C", "4A", "MNH", "VY", "CG",
	"EF", "3B", "9P", "OQC", "E<", "XK", "<L", "<S")

func buildConfusions(groups ...string) [Symbols]Set {
	var c [Symbols]Set
	for _, g := range groups {
		for i := range len(g) {
			c[Index(g[i])] |= setOf(g) &^ setOf(g[i:i+1])
		}
	}
	return c
}

// Confusable reports whether recognisers mistake a for b.
func Confusable(a, b byte) bool { return Index(a) >= 0 && Index(b) >= 0 && isKnownConfusion(a, b) }

func isKnownConfusion(a, b byte) bool { return confusions[Index(a)].Has(Index(b)) }

// Correct repairs OCR errors in lines, which must have the size of format f, using the recogniser's
// alternatives for each position. It returns the new lines and every change. Characters that no check digit
// covers are unchanged, except for filler look-alikes after the name.
func Correct(f Format, lines []string, alternatives [][]Probabilities) ([]string, []Repair) {
	return correctWithLayout(f, layouts[f], lines, alternatives)
}

// CorrectLine is like Correct for a single line (numbered from 0). It uses the check digits that lie entirely
// in that line.
func CorrectLine(f Format, line int, text string, alternatives []Probabilities) (string, []Repair) {
	lines, repairs := correctWithLayout(f, layouts[f].singleLine(line), []string{text}, [][]Probabilities{alternatives})
	return lines[0], repairs
}

func correctWithLayout(f Format, l *layout, lines []string, alternatives [][]Probabilities) ([]string, []Repair) {
	m := &corrector{format: f, layout: l, alt: alternatives}
	for _, l := range lines {
		m.grid = append(m.grid, []byte(l))
	}
	if l.issuer.to > 0 {
		m.fixDocumentCode()
	}
	if l.names.to > 0 {
		m.fixStrayLetters()
		m.fixNamePadding()
	}
	for _, c := range m.layout.checks {
		m.fixCheckDigit(c)
	}
	return m.lines(), m.repairs
}

type corrector struct {
	format  Format
	layout  *layout
	grid    [][]byte
	alt     [][]Probabilities
	repairs []Repair
}

func (m *corrector) lines() []string {
	out := make([]string, len(m.grid))
	for i, g := range m.grid {
		out[i] = string(g)
	}
	return out
}

func (m *corrector) at(p position) byte { return m.grid[p.line][p.at] }

func (m *corrector) probability(p position, c byte) float64 {
	return max(float64(m.alt[p.line][p.at][Index(c)]), floorProbability)
}

func (m *corrector) set(p position, c byte, why string, cost float64) {
	m.repairs = append(m.repairs, Repair{Line: p.line, Pos: p.at, From: string(m.at(p)), To: string(c), Why: why, Cost: cost})
	m.grid[p.line][p.at] = c
}

// fixDocumentCode corrects the second character on US passport cards and border crossing cards, which are
// coded C1 and C2.
func (m *corrector) fixDocumentCode() {
	if m.format != TD1 || m.grid[0][0] != 'C' || string(m.grid[0][2:5]) != "USA" {
		return
	}
	switch c := m.grid[0][1]; c {
	case 'I', 'L', 'T':
		m.set(position{0, 1}, '1', WhyDocumentCode, 0)
	case 'Z':
		m.set(position{0, 1}, '2', WhyDocumentCode, 0)
	}
}

// fixStrayLetters restores the fillers that follow the given names and three fillers, where no letter belongs.
// It changes nothing if the recogniser was sure of one of the letters.
func (m *corrector) fixStrayLetters() {
	s := m.layout.names
	name := string(m.grid[s.line][s.from:s.to])
	_, given, _ := strings.Cut(name, "<<")
	_, padding, _ := strings.Cut(strings.TrimLeft(given, "<"), "<<<")
	var stray []position
	for at := s.to - len(padding); at < s.to; at++ {
		if p := (position{s.line, at}); m.at(p) != '<' && m.at(p) != Unread {
			if m.probability(p, m.at(p)) >= sureLetter {
				return
			}
			stray = append(stray, p)
		}
	}
	for _, p := range stray {
		m.set(p, '<', WhyFiller, 0)
	}
}

// fixNamePadding restores fillers that were misread as look-alike letters, singly or in pairs, in the padding
// after the last name.
func (m *corrector) fixNamePadding() {
	const lookAlikes = "<CKSELGXA"
	s := m.layout.names
	name := m.grid[s.line][s.from:s.to]
	start := len(name)
	if i := m.findLostSeparator(name); i >= 0 {
		m.set(position{s.line, s.from + i}, '<', WhyFiller, 0)
	}
	for start > 0 && strings.IndexByte(lookAlikes, name[start-1]) >= 0 {
		start--
	}
	for ; start < len(name); start++ {
		tail := string(name[start:])
		if tail[0] == '<' && len(tail) >= 3 && 2*strings.Count(tail, "<") >= len(tail) {
			break
		}
	}
	if len(name)-start < 4 {
		return
	}
	for _, word := range strings.FieldsFunc(string(name[start:]), isFiller) {
		if len(word) > 2 {
			return
		}
	}
	// No letter can follow the "<<" after the given names. Before that, a lone letter may be an initial, so
	// it is replaced only if the recogniser was unsure of it.
	end := len(name)
	if i := strings.Index(string(name), "<<"); i >= 0 {
		if j := strings.Index(string(name[i+2:]), "<<"); j >= 0 {
			end = i + 2 + j
		}
	}
	for i := start; i < len(name); i++ {
		p := position{s.line, s.from + i}
		if name[i] != '<' && name[i] != Unread && (i > end || m.probability(p, '<') >= fillerDoubt) {
			m.set(p, '<', WhyFiller, 0)
		}
	}
}

// findLostSeparator returns the index of an uncertain letter that should be one of the two fillers between
// surname and given names, or -1.
func (m *corrector) findLostSeparator(name []byte) int {
	text := strings.TrimRight(string(name), "<")
	if strings.Contains(text, "<<") {
		return -1
	}
	s := m.layout.names
	for i := 1; i+1 < len(text); i++ {
		if (text[i-1] == '<' || text[i+1] == '<') && text[i] != '<' && Confusable(text[i], '<') &&
			m.probability(position{s.line, s.from + i}, '<') >= fillerDoubt {
			return i
		}
	}
	return -1
}

type change struct {
	position
	to   byte
	cost float64
}

// fixCheckDigit tries single changes, then pairs, to make a failing check pass.
func (m *corrector) fixCheckDigit(c checkRule) {
	before := m.layout.verifyCheckDigits(m.format, m.lines())
	if before[c.name] || slices.ContainsFunc(c.positions(), func(p position) bool { return m.at(p) == Unread }) {
		return // never guess hidden characters
	}
	candidates := m.candidates(c, before)
	type fix struct {
		changes []change
		cost    float64 // with the penalty, for ranking
	}
	var fixes []fix
	try := func(changes ...change) {
		cost := 0.0
		old := make([]byte, len(changes))
		for i, ch := range changes {
			old[i] = m.at(ch.position)
			m.grid[ch.line][ch.at] = ch.to
			cost += ch.cost
		}
		lines := m.lines()
		after := m.layout.verifyCheckDigits(m.format, lines)
		composite, has := after[CheckComposite]
		good := after[c.name] && countPassed(after) > countPassed(before)
		if c.name == CheckBirth || c.name == CheckExpiry {
			good = good && looksLikeDate(c.over[0].slice(lines))
		}
		if c.name != CheckComposite && !composite && cost > unconfirmedLimit {
			good = false
		}
		if has && !composite {
			cost += unconfirmedPenalty
		}
		if good {
			fixes = append(fixes, fix{changes, cost})
		}
		for i, ch := range changes {
			m.grid[ch.line][ch.at] = old[i]
		}
	}
	for _, a := range candidates {
		try(a)
	}
	if len(fixes) == 0 {
		for i, a := range candidates {
			for _, b := range candidates[i+1:] {
				if a.position != b.position {
					try(a, b)
				}
			}
		}
	}
	if len(fixes) == 0 {
		return
	}
	sort.SliceStable(fixes, func(i, j int) bool { return fixes[i].cost < fixes[j].cost })
	best := fixes[0]
	if len(fixes) > 1 && fixes[1].cost-best.cost <= runnerUpDistance {
		return
	}
	for _, ch := range best.changes {
		m.set(ch.position, ch.to, WhyCheckDigit+" "+c.name, ch.cost)
	}
}

// candidates returns the cheapest single changes at positions that are covered by c and by no other valid
// check.
func (m *corrector) candidates(c checkRule, valid map[string]bool) []change {
	settled := map[position]bool{}
	for _, other := range m.layout.checks {
		if !valid[other.name] || other.name == CheckComposite {
			continue
		}
		for _, p := range other.positions() {
			settled[p] = true
		}
	}
	limit := digitLimit
	if c.name == CheckComposite {
		limit = unconfirmedLimit
	}
	var found []change
	for _, p := range c.positions() {
		if settled[p] {
			continue
		}
		current := m.at(p)
		allowed := m.layout.grammar[p.line][p.at]
		for i := range Symbols {
			to := Alphabet[i]
			if to == current || !allowed.Has(i) {
				continue
			}
			cost := math.Log(m.probability(p, current) / m.probability(p, to))
			if c.name != CheckComposite && isKnownConfusion(current, to) {
				cost = min(cost, digitConfusion)
			}
			if cost < limit {
				found = append(found, change{p, to, cost})
			}
		}
	}
	sort.SliceStable(found, func(i, j int) bool { return found[i].cost < found[j].cost })
	return found[:min(len(found), maxCandidates)]
}

func (c checkRule) positions() []position {
	var ps []position
	for _, s := range c.over {
		for i := s.from; i < s.to; i++ {
			ps = append(ps, position{s.line, i})
		}
	}
	return append(ps, c.digit)
}
