package word

// pattern is a word prepared for comparison with many others.
type pattern struct {
	at     [128]uint64 // bit mask of each letter's positions
	length int
}

func newPattern(s string) *pattern {
	p := &pattern{length: len(s)}
	for i := range len(s) {
		p.at[s[i]&127] |= 1 << i
	}
	return p
}

// editDistance returns the number of insertions, deletions, substitutions and transpositions between p and s.
// It is bit-parallel, with one bit per letter (Hyyrö 2003, "A bit-vector algorithm for computing Levenshtein
// and Damerau edit distances").
func (p *pattern) editDistance(s []byte) int {
	up, down, diagonal, before := ^uint64(0), uint64(0), uint64(0), uint64(0)
	n, last := p.length, uint64(1)<<(p.length-1)
	for i := range len(s) {
		at := p.at[s[i]&127]
		exchanged := (^diagonal & at) << 1 & before
		diagonal = (at&up + up) ^ up | at | down | exchanged
		right, left := down|^(diagonal|up), diagonal&up
		if right&last != 0 {
			n++
		} else if left&last != 0 {
			n--
		}
		right, left = right<<1|1, left<<1
		up, down, before = left|^(diagonal|right), right&diagonal, at
	}
	return n
}

// These are the edit costs; substituting an unrelated letter costs 100. They are hand-tuned to favour letters
// that sound alike or that OCR confuses.
const (
	otherLetter = 100
	otherVowel  = 50
	likeSound   = 60
	likeShape   = 30
	twoForOne   = 50 // rn for m
	exchanged   = 80
	doubled     = 40
	silent      = 70 // an inserted or deleted vowel or h
)

// distance returns the weighted edit distance of two words. It stops early once the result must exceed most.
func distance(a, b string, most int) int {
	var rows [3][maxWordLen + 1]int32
	var added [maxWordLen]int32
	row := &rows[0]
	up, upper := &rows[1], &rows[2]
	for j := range len(b) {
		added[j] = int32(deletionCost(b, j))
		row[j+1] = row[j] + added[j]
	}
	var before byte // the letter of a before x
	for i := range len(a) {
		up, upper = upper, up
		row, up = up, row
		x, gone := a[i], int32(deletionCost(a, i))
		costs, asOne := &substitutionCosts[x&127], ocrLetter(before, x)
		d := up[0] + gone
		row[0] = d
		least, left := d, byte(0) // left is the letter of b before y
		for j := range len(b) {
			y := b[j]
			d = min(up[j]+int32(costs[y&127]), up[j+1]+gone, d+added[j])
			if x == left && before == y {
				d = min(d, upper[j-1]+exchanged)
			}
			if y == asOne {
				d = min(d, upper[j]+twoForOne)
			}
			if (x == 'm' || x == 'w') && ocrLetter(left, y) == x {
				d = min(d, up[j-1]+twoForOne)
			}
			row[j+1] = d
			least, left = min(least, d), y
		}
		if int(least) > most+otherLetter { // a transposition could still lower the cost
			return int(least)
		}
		before = x
	}
	return int(row[len(b)])
}

// substitutionCosts holds substitutionCost for all pairs of ASCII characters. It never changes.
var substitutionCosts = func() (costs [128][128]uint8) {
	for a := range byte(len(costs)) {
		for b := range byte(len(costs)) {
			costs[a][b] = uint8(substitutionCost(a, b))
		}
	}
	return costs
}()

func deletionCost(s string, i int) int {
	switch {
	case i > 0 && s[i] == s[i-1]:
		return doubled
	case s[i] == 'h', i > 0 && isVowel(s[i]):
		return silent
	}
	return otherLetter
}

func substitutionCost(a, b byte) int {
	if a > b {
		a, b = b, a
	}
	switch {
	case a == b:
		return 0
	case isVowel(a) && isVowel(b):
		return otherVowel
	}
	switch uint16(a)<<8 | uint16(b) {
	case 'i'<<8 | 'l', 'u'<<8 | 'v', 'c'<<8 | 'g', 'e'<<8 | 'f', 'd'<<8 | 'o', 'o'<<8 | 'q', 'h'<<8 | 'n':
		return likeShape
	case 'g'<<8 | 'k', 's'<<8 | 'z', 'd'<<8 | 't', 'b'<<8 | 'p', 'c'<<8 | 's', 'j'<<8 | 's', 'c'<<8 | 'j', 'c'<<8 | 'k',
		'm'<<8 | 'n', 'f'<<8 | 'v', 'b'<<8 | 'v', 'v'<<8 | 'w', 'j'<<8 | 'y':
		return likeSound
	}
	return otherLetter
}

// ocrLetter returns the letter for which OCR takes two others, or 0.
func ocrLetter(a, b byte) byte {
	switch {
	case a == 'r' && b == 'n':
		return 'm'
	case a == 'v' && b == 'v':
		return 'w'
	}
	return 0
}

func isVowel(c byte) bool {
	const vowels = 1<<('a'&31) | 1<<('e'&31) | 1<<('i'&31) | 1<<('o'&31) | 1<<('u'&31) | 1<<('y'&31)
	return c >= 'a' && vowels>>(c&31)&1 != 0
}
