package word

// replacer does what strings.Replacer does, for the few letters of a word. It is several times faster, and does not allocate.
type replacer [256][]replacement // indexed by the first letter

type replacement struct{ old, new string }

// newReplacer returns a replacer for pairs of old and new texts. The first match wins.
func newReplacer(pairs ...string) *replacer {
	r := &replacer{}
	for i := 0; i < len(pairs); i += 2 {
		first := pairs[i][0]
		r[first] = append(r[first], replacement{pairs[i], pairs[i+1]})
	}
	return r
}

// appendReplaced appends s to out with all replacements made.
func (r *replacer) appendReplaced(out, s []byte) []byte {
next:
	for len(s) > 0 {
		for _, p := range r[s[0]] {
			if n := len(p.old); n <= len(s) && s[n-1] == p.old[n-1] && string(s[:n]) == p.old {
				out, s = append(out, p.new...), s[n:]
				continue next
			}
		}
		out, s = append(out, s[0]), s[1:]
	}
	return out
}
