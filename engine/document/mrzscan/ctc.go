package mrzscan

import (
	"math"
	"math/bits"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
)

// Parameters of the constrained CTC decoding, tuned on 306 line images.
const (
	probabilityFloor = 1e-5 // lower values are model noise
	repeatPenalty    = -2.0 // in nats, for equal neighbours with no blank between them
	spareFiller      = 0.01 // probability that a filler of a line that is too long is dropped
	impossibleScore  = -1e9
)

// confusionWeights[a][b] is the fraction of character a's probability that is added to b at positions that
// allow b but not a. It covers glyphs that look alike in OCR-B. We chose the weights; without them, noise
// decided what a 0 became in a letters-only field.
var confusionWeights = func() (l [mrz.Symbols][mrz.Symbols]float32) {
	for _, p := range []struct {
		digit   byte
		letters string // the likeliest first
	}{{'0', "ODQ"}, {'1', "IL"}, {'2', "Z"}, {'4', "A"}, {'5', "S"}, {'6', "G"}, {'7', "T"}, {'8', "B"}} {
		for i := range len(p.letters) {
			d, c := mrz.Index(p.digit), mrz.Index(p.letters[i])
			l[c][d] = 0.9
			if l[d][c] = 0.9; i > 0 {
				l[d][c] = 0.05
			}
		}
	}
	// If O is not allowed (the second letter of a card's code), it is a D.
	for _, c := range []byte("OQ") {
		l[mrz.Index(c)][mrz.Index('D')] = 0.5
	}
	return l
}()

// restrictToSet returns the character probabilities, after crediting the characters in set with those of
// their disallowed look-alikes.
func restrictToSet(set mrz.Set, p *[1 + mrz.Symbols]float32) (out mrz.Probabilities) {
	copy(out[:], p[1:])
	for a := range mrz.Symbols {
		if set.Has(a) || p[1+a] < probabilityFloor {
			continue
		}
		for b, w := range confusionWeights[a] {
			if w > 0 && set.Has(b) {
				out[b] += w * p[1+a]
			}
		}
	}
	return out
}

// decodedLine is a line decoded under a grammar.
type decodedLine struct {
	text string
	// score is the path's log probability, in nats.
	score float64
	// alternatives are each position's peak probabilities.
	alternatives []mrz.Probabilities
	// at is each character's position in the line: the time step of its peak probability, as a fraction
	// (0..1) of all steps.
	at []float64
}

// decode finds the likeliest text of exactly len(grammar) characters, each from its set. It runs Viterbi over
// the states (position, character or following blank). ok is false if the line has fewer steps than
// characters.
func (e emission) decode(grammar []mrz.Set) (d decodedLine, ok bool) {
	const (
		symbols = mrz.Symbols
		stay    = int8(-1)
		blank   = int8(0) // other values are 1 + character
	)
	steps, n := len(e), len(grammar)
	if steps < n {
		return d, false
	}
	chars, next := make([][symbols]float64, n), make([][symbols]float64, n)
	blanks := make([]float64, n)
	for k := range n {
		blanks[k] = impossibleScore
		for c := range symbols {
			chars[k][c], next[k][c] = impossibleScore, impossibleScore
		}
	}
	fromChar := make([][symbols]int8, steps*n) // how (t, k, c) was reached
	fromBlank := make([]int8, steps*n)         // how the blank of (t, k) was reached: 0 from itself
	top, second := make([]int, n), make([]int, n)
	start, floor := 0.0, math.Log(probabilityFloor)
	logs := make(map[mrz.Set]*[symbols]float64) // log probabilities at this step, by set
	for _, set := range grammar {
		logs[set] = new([symbols]float64)
	}
	for t := range steps {
		for set, lp := range logs {
			for c, p := range restrictToSet(set, &e[t]) {
				lp[c] = floor
				if p > probabilityFloor {
					lp[c] = math.Log(float64(p))
				}
			}
		}
		blankLog := math.Log(max(float64(e[t][0]), probabilityFloor))
		// Other positions cannot be reached yet, or leave too few steps for the rest.
		first, end := max(0, n-steps+t), min(n, t+1)
		for k := max(0, first-1); k < end; k++ {
			top[k], second[k] = topTwo(&chars[k])
		}
		for k := first; k < end; k++ {
			// A character follows either the blank or the best previous character. Repeating that character
			// incurs a penalty.
			other, repeated, again := transition{start, blank}, transition{}, -1
			if k > 0 {
				before, enter := &chars[k-1], transition{blanks[k-1], blank}
				again = top[k-1]
				other = enter.better(before[again], again)
				repeated = enter.better(before[again]+repeatPenalty, again).better(before[second[k-1]], second[k-1])
			}
			set, lp, now, then, from := grammar[k], logs[grammar[k]], &chars[k], &next[k], &fromChar[t*n+k]
			for rest := uint64(set) & (1<<symbols - 1); rest != 0; rest &= rest - 1 { // The other characters stay impossible.
				c := bits.TrailingZeros64(rest)
				w := other
				if c == again {
					w = repeated
				}
				if now[c] >= w.score {
					w = transition{now[c], stay}
				}
				then[c], from[c] = w.score+lp[c], w.from
			}
		}
		for k := first; k < end; k++ {
			if v := chars[k][top[k]]; v > blanks[k] {
				blanks[k] = v
				fromBlank[t*n+k] = int8(1 + top[k])
			}
			blanks[k] += blankLog
		}
		start += blankLog
		chars, next = next, chars
	}
	return e.backtrack(grammar, chars[n-1][:], blanks[n-1], fromChar, fromBlank)
}

// withSpareFillers returns the emission of a line that is printed with one or two characters more than n, in
// which the end of the longest run of fillers is the cheapest to drop. Otherwise decode may drop any character.
func (e emission) withSpareFillers(n int) emission {
	const filler, maxSurplus, minRun = mrz.Symbols, 2, 3
	text, _ := e.decodeGreedy()
	surplus := len(text) - n
	if surplus <= 0 || surplus > maxSurplus {
		return e
	}
	run, end := minRun+surplus-1, 0
	for k := range len(text) {
		if length := k + 1 - len(strings.TrimRight(text[:k+1], "<")); length > run {
			run, end = length, k+1
		}
	}
	out, count, last := slices.Clone(e), 0, 0
	for t := range e {
		best := slices.Index(e[t][:], slices.Max(e[t][:]))
		if best != 0 && best != last {
			count++
		}
		if last = best; best == filler && count > end-surplus && count <= end {
			out[t][0] = max(out[t][0], spareFiller)
		}
	}
	return out
}

// transition is a Viterbi transition into a state.
type transition struct {
	score float64
	from  int8
}

// better returns the higher-scoring of w and the transition from character c.
func (w transition) better(score float64, c int) transition {
	if score > w.score {
		return transition{score, int8(1 + c)}
	}
	return w
}

// topTwo returns the characters with the two best scores.
func topTwo(scores *[mrz.Symbols]float64) (first, second int) {
	best, next := math.Inf(-1), math.Inf(-1)
	for c, v := range scores {
		switch {
		case v <= next:
		case v > best:
			first, best, second, next = c, v, first, best
		default:
			second, next = c, v
		}
	}
	return first, second
}

// backtrack follows the best path backwards and collects each position's probabilities.
func (e emission) backtrack(grammar []mrz.Set, last []float64, lastBlank float64, fromChar [][mrz.Symbols]int8, fromBlank []int8) (d decodedLine, ok bool) {
	n := len(grammar)
	best := 0
	for c, v := range last {
		if v > last[best] {
			best = c
		}
	}
	d.score = last[best]
	current := best // -1 in a blank
	if lastBlank > d.score {
		d.score, current = lastBlank, -1
	}
	text := make([]byte, n)
	d.alternatives, d.at = make([]mrz.Probabilities, n), make([]float64, n)
	peaks := make([]float32, n)
	k := n - 1
	for t := len(e) - 1; t >= 0 && k >= 0; t-- {
		if current < 0 {
			if from := fromBlank[t*n+k]; from > 0 {
				current = int(from) - 1
			}
			continue
		}
		text[k] = mrz.Alphabet[current]
		for i, p := range restrictToSet(grammar[k], &e[t]) {
			d.alternatives[k][i] = max(d.alternatives[k][i], p)
			if i == current && p >= peaks[k] {
				peaks[k], d.at[k] = p, (float64(t)+0.5)/float64(len(e))
			}
		}
		if from := fromChar[t*n+k][current]; from != -1 {
			k--
			current = int(from) - 1
		}
	}
	d.text = string(text)
	return d, k < 0 && d.score > impossibleScore/2
}

// unconstrainedScore returns the log probability of the best path without a grammar, in nats.
func (e emission) unconstrainedScore() float64 {
	sum := 0.0
	for t := range e {
		best := float32(0)
		for _, p := range e[t] {
			best = max(best, p)
		}
		sum += math.Log(max(float64(best), probabilityFloor))
	}
	return sum
}
