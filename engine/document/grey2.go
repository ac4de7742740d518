package document

// rotate90 returns the image rotated 90° clockwise.
func (g greyImage) rotate90() greyImage {
	out := newGreyImage(g.h, g.w)
	for y := range g.h {
		for x := range g.w {
			out.px[x*g.h+g.h-1-y] = g.px[y*g.w+x]
		}
	}
	return out
}
