package mrzscan

import (
	"fmt"
	"math"
	"sort"

	"gatehouse/engine/document/geom"
)

// Parameters for grouping boxes into lines and lines into stacks (MRZ candidates), tuned on the specimen
// photographs. Units are line heights (H) or fractions of the line length (L).
const (
	baselineOffset = 0.4   // H: maximum offset within one baseline
	heightFrom     = 0.55  // H: height range of the boxes of one line
	heightTo       = 1.6   //
	chainGap       = 1.5   // H: gap within a line
	chainCosine    = 0.985 // direction of a long box in a line
	shortBox       = 2     // H: shorter boxes have no direction
	lineRatio      = 5     // L/H of a line that is one box
	maxLines       = 14
	stackCosine    = 0.97
	stackDistance  = 5    // H: maximum distance between the lines of a stack
	stackLength    = 0.2  // L: length tolerance within a stack
	stackShift     = 0.12 // L: maximum shift along the line within a stack
	stackRatio     = 9    // L/H of a line that starts a stack
	snapDistance   = 4    // H: a partial line near a long one
	snapInside     = 0.56 // L: how far a partial line may reach from the long line's centre
	snapLength     = 0.12 // L: minimum length of a partial line
	separateLines  = 0.6  // H: minimum offset between distinct lines
	maxStacks      = 6
)

// joinIntoLines joins boxes that share a baseline into lines.
func joinIntoLines(boxes []geom.Box) []geom.Box {
	var bs []geom.Box
	for _, b := range boxes {
		if b.Short > 0 && b.Ratio() >= 1.5 {
			bs = append(bs, b)
		}
	}
	sort.SliceStable(bs, func(i, j int) bool { return bs[i].Long > bs[j].Long })
	used := make([]bool, len(bs))
	var lines []geom.Box
	for i, b := range bs {
		if used[i] {
			continue
		}
		members := []int{i}
		member := make([]bool, len(bs))
		member[i] = true
		u, v, height := b.Along, b.Across(), b.Short
		y := b.Centre.Dot(v)
		from, to := b.Centre.Dot(u)-b.Long/2, b.Centre.Dot(u)+b.Long/2
		for grown := true; grown; {
			grown = false
			for j, o := range bs {
				if used[j] || member[j] {
					continue
				}
				if math.Abs(o.Along.Dot(u)) < chainCosine && o.Long > shortBox*o.Short {
					continue
				}
				if k := o.Short / height; math.Abs(o.Centre.Dot(v)-y) > baselineOffset*height || k <= heightFrom || k >= heightTo {
					continue
				}
				l, r := o.Centre.Dot(u)-o.Long/2, o.Centre.Dot(u)+o.Long/2
				if l < to+chainGap*height && r > from-chainGap*height {
					from, to = min(from, l), max(to, r)
					member[j] = true
					members = append(members, j)
					grown = true
				}
			}
		}
		if b.Ratio() < lineRatio && len(members) == 1 {
			continue
		}
		for _, m := range members {
			used[m] = true
		}
		lines = append(lines, geom.Box{Centre: u.Times((from + to) / 2).Add(v.Times(y)), Along: u, Long: to - from, Short: height, Score: b.Score})
	}
	return lines
}

// findStacks finds groups of parallel lines that may be an MRZ, likeliest first: lines of equal length, then
// partial lines extended to match a long neighbour.
func findStacks(all []geom.Box) [][]geom.Box {
	var lines, extra []geom.Box
	for _, l := range all {
		switch {
		case l.Ratio() >= 6:
			lines = append(lines, l)
		case l.Ratio() >= 3 && len(extra) < 20:
			extra = append(extra, l)
		}
	}
	sort.SliceStable(lines, func(i, j int) bool { return lines[i].Long > lines[j].Long })
	lines = lines[:min(len(lines), maxLines)]
	type ranked struct {
		ratio float64
		lines []geom.Box
	}
	var pure, snapped []ranked
	for _, l := range lines {
		if l.Ratio() < stackRatio {
			continue
		}
		near := neighbouringLines(l, append(append([]geom.Box(nil), lines...), extra...))
		var whole []geom.Box
		sum, partial := 0.0, false
		for _, n := range near {
			if n.Snapped {
				partial = true
				continue
			}
			whole = append(whole, n)
			sum += n.Ratio()
		}
		if len(whole) >= 2 {
			pure = append(pure, ranked{sum / float64(len(whole)), whole})
		}
		if partial {
			snapped = append(snapped, ranked{l.Ratio(), near})
		}
	}
	for _, list := range [][]ranked{pure, snapped} {
		sort.SliceStable(list, func(i, j int) bool { return list[i].ratio > list[j].ratio })
	}
	seen := map[string]bool{}
	var out [][]geom.Box
	for _, r := range append(pure, snapped...) {
		key := ""
		for _, b := range r.lines {
			key += fmt.Sprintf("%.0f,%.0f;", b.Centre.X/8, b.Centre.Y/8)
		}
		if !seen[key] && len(out) < maxStacks {
			seen[key] = true
			out = append(out, r.lines)
		}
	}
	return out
}

// neighbouringLines returns the lines that are parallel and close to l, including l, from top to bottom.
func neighbouringLines(l geom.Box, others []geom.Box) []geom.Box {
	type candidate struct {
		offset float64
		box    geom.Box
	}
	u, v := l.Along, l.Across()
	var found []candidate
	for _, o := range others {
		if math.Abs(o.Along.Dot(u)) < stackCosine && o.Long > 2.5*o.Short {
			continue
		}
		d := o.Centre.Sub(l.Centre)
		along, across := d.Dot(u), d.Dot(v)
		if k := o.Short / l.Short; math.Abs(across) > stackDistance*l.Short || k <= 0.5 || k >= 2 {
			continue
		}
		switch {
		case math.Abs(o.Long/l.Long-1) <= stackLength && math.Abs(along) < stackShift*l.Long:
			o.Along = o.Along.Times(math.Copysign(1, o.Along.Dot(u))) // Of two vertical lines, one may point up and the other down.
			found = append(found, candidate{across, o})
		case math.Abs(across) < snapDistance*l.Short && o.Long < l.Long &&
			math.Abs(along)+o.Long/2 < snapInside*l.Long && o.Long > snapLength*l.Long:
			extended := geom.Box{Centre: l.Centre.Add(v.Times(across)), Along: u, Long: l.Long, Short: l.Short, Score: o.Score, Snapped: true}
			found = append(found, candidate{across, extended})
		}
	}
	// Keep one line at each height, preferring whole lines.
	sort.SliceStable(found, func(i, j int) bool { return !found[i].box.Snapped && found[j].box.Snapped })
	var kept []candidate
next:
	for _, f := range found {
		for _, k := range kept {
			if math.Abs(f.offset-k.offset) <= separateLines*l.Short {
				continue next
			}
		}
		kept = append(kept, f)
	}
	sort.SliceStable(kept, func(i, j int) bool { return kept[i].offset < kept[j].offset })
	out := make([]geom.Box, len(kept))
	for i, k := range kept {
		out[i] = k.box
	}
	return out
}
