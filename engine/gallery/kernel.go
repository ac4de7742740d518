package gallery

// kernel holds the scan routines for one CPU instruction set. All kernels give bit-identical results.
type kernel struct {
	name string
	// sketch1 and sketch4 scan n blocks for one probe or four interleaved probes. For each block they write a
	// mask in which bit r is set if row r may reach the bound, and the sixteen row sums in the same order as
	// the masks. scales and errors (rough) are per row.
	sketch1, sketch4 func(blocks *byte, groups, n int, probe *int8, scales, errors *float32, p *bound, masks *uint16, sums *int32)
	// addLowNibbles turns sixteen sketch sums into full code sums: it multiplies each by sixteen and adds the
	// product of the block's low nibbles with one probe.
	addLowNibbles func(block *byte, groups int, probe *int8, sums *int32)
	// dots writes the dot product of the probe's codes with each of n rows of codes. Both have stride bytes,
	// a multiple of 64.
	dots func(rows *uintptr, n, stride int, probe *int8, out *int32)
}

// probesPerTile is the number of probes that sketch4 takes.
const probesPerTile = 4

// scan runs sketch1 or sketch4 over whole blocks of a segment, from block first.
func (k *kernel) scan(s *segment, first, n int, probes []int8, bounds []bound, masks []uint16, sums []int32) {
	if n == 0 {
		return
	}
	f := k.sketch1
	if len(bounds) == probesPerTile {
		f = k.sketch4
	}
	row := first * lanes
	_, _, _ = masks[len(bounds)*n-1], sums[len(bounds)*n*lanes-1], probes[len(bounds)*s.groups*groupSize-1] // bounds checks, which the kernel omits
	_, _ = s.sketch[(first+n)*s.blockSize()-1], s.scales[row+n*lanes-1]
	f(&s.sketch[first*s.blockSize()], s.groups, n, &probes[0], &s.scales[row], &s.rough[row], &bounds[0], &masks[0], &sums[0])
}

// completeSums turns a block's sketch sums into full code sums.
func (k *kernel) completeSums(s *segment, block int, probe []int8, sums []int32) {
	_, _ = sums[lanes-1], probe[s.groups*groupSize-1]
	k.addLowNibbles(&s.lowNibbles[block*s.blockSize()], s.groups, &probe[0], &sums[0])
}

// dot computes the dot products of codes with rows. Rows are given by address, which is safe because they are
// outside the Go heap.
func (k *kernel) dot(rows []uintptr, codes []int8, out []int32) {
	if len(rows) == 0 {
		return
	}
	_ = out[len(rows)-1]
	k.dots(&rows[0], len(rows), len(codes), &codes[0], &out[0])
}

// mayReachThreshold reports whether one row may reach the threshold.
func (b *bound) mayReachThreshold(sum int32, scale, rough float32) bool {
	_, high := b.estimate(sum, scale, rough)
	return high >= b.threshold
}

// estimate returns a row's similarity according to the sketch, and the value to compare with the threshold.
// Every kernel uses this order of operations, and the conversions stop Go from fusing them.
func (b *bound) estimate(sum int32, scale, rough float32) (likely, high float32) {
	t := float32(float32(sum) - b.centre)
	t = float32(t * b.step)
	t = float32(t * scale)
	e := float32(rough * b.reach)
	return t, float32(t + e)
}

// Kernels returns the names of the kernels that this CPU supports, fastest first. The last is Portable.
func Kernels() []string {
	var names []string
	for _, k := range kernels() {
		names = append(names, k.name)
	}
	return names
}

// Portable is the name of the pure Go kernel.
const Portable = "portable"
