package layout

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/document/issuer"
)

// page is one side of a document while it is read with one layout.
type page struct {
	*rules
	segments         []*segment // from top to bottom
	unread           []*segment // whole lines that are illegible
	valueSize        typeSize
	countries        countries
	country          string // the issuer, if it is known
	facts            issuer.Facts
	form             *regexp.Regexp // of the issuer's numbers, which another edition may lack; may be nil
	today            time.Time
	captioned        map[string][]candidate // what the marks of each field announce
	found, uncertain map[string]candidate

	monthFirst, orderInDoubt bool
	foreignNames             bool // the names are only in Cyrillic or Greek
	padsDates                bool // with zeros
	printsGivenNames         bool // in a field of their own
	withheld                 bool // a value was found, but is uncertain
}

// Distances, in heights of a line's box, which is about one and a half times as high as its capitals.
const (
	maxBeside  = 14  // from a caption to the value in a table's second column
	maxBelow   = 2.1 // from the middle of a caption to that of its value
	maxLeading = 1.3 // between the middles of two lines of one value
	maxIndent  = 1.2 // between the left edges of aligned lines
)

func sameRow(a, b *segment) bool {
	return math.Abs(a.middle()-b.middle()) < 0.45*max(a.height(), b.height())
}

// neighbour returns the nearest segment in the row of s: to the right for a direction of 1, to the left for -1.
func (p *page) neighbour(s *segment, direction float64) *segment {
	if direction > 0 && s.next != nil {
		return s.next
	}
	if direction < 0 && s.prev != nil {
		return s.prev
	}
	var best *segment
	least := maxBeside * s.height()
	for _, o := range p.segments {
		gap := o.left() - s.right()
		if direction < 0 {
			gap = s.left() - o.right()
		}
		if o.line == s.line || !sameRow(s, o) || gap < -0.8*s.height() || direction*(o.left()-s.left()) <= 0 {
			continue
		}
		if distance := gap + 4*math.Abs(o.middle()-s.middle()); distance < least {
			best, least = o, distance
		}
	}
	return best
}

// stacked returns the nearest segment in the column of s, up to reach heights away: below for a direction of 1,
// above for -1. Of several in one row it returns the one whose left edge is nearest.
func (p *page) stacked(s *segment, direction, reach float64) *segment {
	var best *segment
	least := math.Inf(1)
	for _, o := range p.segments {
		h := max(s.height(), o.height())
		dy := direction * (o.middle() - s.middle())
		overlap := min(s.right(), o.right()) - max(s.left(), o.left())
		if o.line == s.line || dy < 0.4*h || dy > reach*h || overlap < 0.2*min(s.height(), o.height()) && math.Abs(o.left()-s.left()) > 0.5*h {
			continue
		}
		if distance := dy + min(0.1*math.Abs(o.left()-s.left()), 0.5*h); distance < least {
			best, least = o, distance
		}
	}
	return best
}

// birthNameNote matches the mark of the name at birth, whose caption stands between the surname's and its value.
var birthNameNote = regexp.MustCompile(`^[\[(]?b[\])]`)

// textBelow returns the text under a mark and its translations, and the last of these.
func (p *page) textBelow(mark *segment) (text, last *segment) {
	const maxCaptionLines = 3
	last = mark
	for range maxCaptionLines {
		s := p.stacked(last, 1, maxBelow)
		switch {
		case s == nil:
			return nil, nil
		case !s.isMark():
			if s.line.Score >= minScore && !p.continuesCaption(mark, s) {
				return s, last
			}
			if s.height() > 1.15*mark.height() {
				return nil, nil // the value, but illegible
			}
		case s.isLabel, s.next != nil && !s.next.isMark() && len(p.candidates(s.next, s.field)) > 0:
			return nil, nil
		case s.field != mark.field && s.field != translation && !birthNameNote.MatchString(s.line.Text):
			return nil, nil
		}
		last = s
	}
	return nil, nil
}

// continuesCaption reports whether a text is the second line of a caption: no larger, in small letters and no value.
func (p *page) continuesCaption(mark, s *segment) bool {
	if isInCapitals(s.text()) || s.height() > 1.15*mark.height() || mark.isLabel {
		return false
	}
	if next := p.neighbour(s, 1); next != nil && next.isMark() && next.line != s.line && next.left()-s.right() < s.height()/2 {
		return true
	}
	return mark.field != other && len(p.candidates(s, mark.field)) == 0 || strings.HasSuffix(strings.TrimSpace(mark.line.Text), "/")
}

// valueOf returns the value of a mark: the text after it in its line, or else the nearer of those beside and below it.
func (p *page) valueOf(mark *segment) (candidate, bool) {
	var beside, below []candidate
	var besideGap, belowGap float64
	if s := p.neighbour(mark, 1); s != nil && !p.belongsToOther(s, mark, p.stacked(s, -1, maxLeading)) {
		beside, besideGap = p.candidates(cmp.Or(p.latinLine(s, mark.field), s), mark.field), s.left()-mark.right()
		// Small letters that follow a caption without a colon may be its translation.
		doubtful := isName(mark.field) && !mark.isLabel && !isInCapitals(s.text()) && !strings.Contains(mark.line.Text+s.line.Text, ":")
		if doubtful {
			besideGap = math.Inf(1)
		} else if s.line == mark.line && len(beside) > 0 {
			return pick(beside, mark), true
		}
	}
	if s, last := p.textBelow(mark); s != nil && !p.belongsToOther(s, mark, p.neighbour(s, -1)) {
		below, belowGap = p.candidates(cmp.Or(p.latinLine(s, mark.field), s), mark.field), s.line.Y-last.line.Y-last.height()
	}
	// Text far to the right is another column if the mark has text of its own below it, even illegible text.
	if s := p.stacked(mark, 1, maxBelow); s != nil && !s.isMark() && !mark.isLabel && len(beside) > 0 && beside[0].in.left()-mark.right() > 6*mark.height() &&
		s.height() > 1.15*mark.height() {
		beside = nil
	}
	switch {
	case len(beside) > 0 && (len(below) == 0 || mark.isLabel || besideGap < belowGap+mark.height()):
		return pick(beside, mark), true
	case len(below) > 0:
		return slices.MinFunc(below, func(a, b candidate) int {
			return int(1000 * (math.Abs(a.in.xAt(a.from)-mark.left()) - math.Abs(b.in.xAt(b.from)-mark.left())) / mark.height())
		}), true
	}
	return candidate{}, false
}

// pick returns the first candidate, or for an expiry the end of a period such as 01.02.2020-01.02.2030.
func pick(found []candidate, mark *segment) candidate {
	if mark.field == Expiry && len(found) == 2 && found[1].from-found[0].to <= len(" until ") && found[1].Value.Value > found[0].Value.Value {
		return found[1]
	}
	return found[0]
}

// belongsToOther reports whether s is rather the value of rival, which is next to it, than that of mark.
func (p *page) belongsToOther(s, mark, rival *segment) bool {
	if s.line == mark.line || rival == nil || !rival.isMark() || rival.field == mark.field || rival.field == translation {
		return false
	}
	if sameRow(s, rival) {
		return rival.line == s.line || math.Abs(s.left()-mark.left()) > maxIndent*s.height() && s.left()-rival.right() < 2*s.height()
	}
	beside := p.neighbour(rival, 1)
	return !mark.isLabel && math.Abs(s.left()-rival.left()) < maxIndent*s.height() && (beside == nil || beside.isMark())
}

// nextLine returns the text that is aligned with s directly below or above it, if no mark announces it.
func (p *page) nextLine(s *segment, direction, reach float64) *segment {
	o := p.stacked(s, direction, reach)
	if o == nil || o.isMark() || o.owner != nil || o.prev != nil || math.Abs(o.left()-s.left()) > 2*maxIndent*s.height() {
		return nil
	}
	if left := p.neighbour(o, -1); left != nil && left.isMark() && (left.isLabel || p.neighbour(s, -1) != nil) && o.left()-left.right() < 6*o.height() {
		return nil
	}
	return o
}

func isDate(field string) bool { return field == Birth || field == Expiry || field == Issued }
func isName(field string) bool { return field == Surname || field == GivenNames || field == fullName }
