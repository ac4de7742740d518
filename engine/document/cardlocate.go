package document

import (
	"context"
	"maps"
	"math"
	"slices"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// cardWidth is the width of a rectified card in pixels, at which the detector sees it nearly unscaled.
const cardWidth = 1000

// cardOutlines returns the places where a card without an MRZ may be, likeliest first and each as a list of rivals: around the picture's text, and
// within its clearest edges. The detector misses the text of a card that is small, dim or on its side.
func (r *Reader) cardOutlines(ctx context.Context, s *side) (places [][]scoredQuad, err error) {
	if isTooSmall(s.whole.p) {
		return nil, nil
	}
	lines, err := s.whole.textLines(ctx, r)
	if err != nil {
		return nil, err
	}
	if byText := s.whole.aroundText(lines, vec{1, 0}); len(byText) > 0 {
		places = append(places, byText)
	}
	const sameArea = 0.2 // the difference of the logarithms
	all := s.whole.withoutInnerFrames(lines)
	if len(all) > 0 && all[0].score >= minAroundText && (places == nil || !places[0][0].overlaps(all[0].quad) ||
		math.Abs(math.Log(places[0][0].area()/all[0].area())) > sameArea) {
		places = append(places, rerank(all, all[0].right(), minAroundText, func(q quad, _ picture.Transform) (float64, bool) {
			return 0, q.overlaps(all[0].quad)
		}))
		if all[0].score > places[0][0].score+2*rivalMargin { // The text may be a newspaper's, and is slow to read.
			slices.Reverse(places)
		}
	}
	return places, nil
}

// rectifyCard makes a side read the card in the best of some outlines, upright, and detects its lines with the card's long side at
// side pixels. It reports false, and leaves the side as it was, if no text runs along the outline.
func (r *Reader) rectifyCard(ctx context.Context, s *side, rivals []scoredQuad, side float64) (bool, error) {
	card, toWhole := s.view(rivals[0].quad, cardWidth)
	lines, err := r.detectText(ctx, card.p, side)
	if err != nil {
		return false, err
	}
	along := slices.DeleteFunc(slices.Clone(lines), func(b box) bool { return isInMargin(card.p, b) || !b.isAlong(vec{1, 0}) })
	if len(along) < fewestLines {
		return false, nil
	}
	right, err := r.findReadingDirection(ctx, card.p, along)
	if err != nil {
		return false, err
	}
	if right.x < 0 {
		halfTurn := picture.Affine(-1, 0, float64(card.p.Width), 0, -1, float64(card.p.Height))
		card.p, toWhole = card.p.Rotate(2), halfTurn.Then(toWhole)
		for i := range lines {
			lines[i].c = lines[i].c.through(halfTurn)
		}
		right = rivals[0].right().times(-1)
		for i := range rivals {
			rivals[i].quad = rivals[i].facing(right)
		}
	}
	card.lines, card.detected = lines, true
	s.detections, s.toWhole, s.rectified, s.candidates = card, toWhole, true, rivals
	s.measureOutlined()
	return true, nil
}

// readCardInOutline reads the print of a side without an MRZ on the rectified card. If no outline holds the holder's data, and
// there is text outside them, it reads the whole picture.
func (r *Reader) readCardInOutline(ctx context.Context, s *side, own []*layout.Layout) error {
	places, err := r.cardOutlines(ctx, s)
	if err != nil {
		return err
	}
	unread, kept := *s.Document, false
	for _, rivals := range append(places, nil) {
		d := unread
		d.Fields, d.Quality = maps.Clone(unread.Fields), maps.Clone(unread.Quality)
		try := &side{Document: &d, original: s.original, whole: s.whole, detections: s.whole}
		if rivals == nil {
			if kept && !slices.ContainsFunc(s.whole.lines, func(b box) bool { return !s.candidates[0].contains(b.c) }) {
				break
			}
		} else if ok, err := r.rectifyCard(ctx, try, rivals, textSide); err != nil {
			return err
		} else if !ok {
			continue
		}
		if err := r.readCard(ctx, try, own); err != nil {
			return err
		}
		d.Text = try.toOriginalTexts(try.sheets[0], d.Text)
		d.Obstructed = try.isCut() && slices.ContainsFunc(d.Text, func(t Text) bool { return t.touchesEdge(s.original) })
		understood := d.Outcome == layout.Found || d.ShouldHaveMRZ()
		if understood || !kept {
			*s.Document, try.Document = d, s.Document
			*s, kept = *try, true
		}
		if understood {
			break
		}
	}
	return nil
}

// addOtherSide adds the lines of the card in a picture without the MRZ, or all its lines if it shows no outline.
func (c *printCheck) addOtherSide(ctx context.Context, s *side) error {
	if c.d.Mirrored && !s.Mirrored { // A camera mirrors all its pictures.
		s.mirror()
	}
	places, err := c.r.cardOutlines(ctx, s)
	if err != nil {
		return err
	}
	for i, rivals := range places {
		sh, err := c.r.cardSheet(ctx, s, rivals)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		s.sheets = nil
		if err := c.addSheet(ctx, s, sh); err != nil || i == len(places)-1 || c.d.findLink(sh.printedLines()) != nil {
			return err
		}
	}
	if s.sheets != nil {
		return nil
	}
	return c.addPicture(ctx, s, nil)
}

// addFrontBeside adds the lines of a card that lies beside the back in the only picture, and reports whether it is the front.
func (c *printCheck) addFrontBeside(ctx context.Context) (bool, error) {
	back := c.main
	if len(c.sides) > 1 || c.d.MRZ.Format != mrz.TD1 || len(back.candidates) == 0 {
		return false, nil
	}
	for _, q := range back.whole.alone(minAlone, back.candidates[0].quad) {
		front := &side{Document: &Document{Quality: maps.Clone(back.Quality)}, original: back.original, whole: back.whole}
		if ok, err := c.r.rectifyCard(ctx, front, []scoredQuad{{quad: q}}, textSide*2/3); err != nil {
			return false, err
		} else if ok {
			sh := c.r.newUprightSheet(front.detections.p, front.detections.lines, vec{1, 0})
			sh.toWhole = &front.toWhole
			err := c.addSheet(ctx, back, sh)
			return c.d.findLink(sh.printedLines()) != nil, err
		}
	}
	return false, nil
}

// cardSheet returns the lines of the card in the best of some outlines, or nil if it has no text. A card that is large and level
// needs no second detection.
func (r *Reader) cardSheet(ctx context.Context, s *side, rivals []scoredQuad) (*sheet, error) {
	const leastWidth = 85.6 * detectorScale
	across := rivals[0].right()
	lines := slices.DeleteFunc(slices.Clone(s.whole.lines), func(b box) bool { return !rivals[0].contains(b.c) })
	if len(lines) < fewestLines || math.Abs(across.y) > 2*levelSine*across.length() ||
		across.length()*textSide/float64(max(s.whole.p.Width, s.whole.p.Height)) < leastWidth {
		if ok, err := r.rectifyCard(ctx, s, rivals, textSide*2/3); err != nil || !ok {
			return nil, err
		}
		return r.newUprightSheet(s.detections.p, slices.Clone(s.detections.lines), vec{1, 0}), nil
	}
	right, err := r.findReadingDirection(ctx, s.whole.p, lines)
	for i := range rivals {
		rivals[i].quad = rivals[i].facing(right)
	}
	s.detections, s.rectified, s.candidates = s.whole, false, rivals
	s.measureOutlined()
	return r.newUprightSheet(s.whole.p, lines, right), err
}

// touchesEdge reports whether a line reaches the edge of its picture, beyond which it may go on.
func (t Text) touchesEdge(p *picture.Picture) bool {
	x, y, w, h := t.Box[0], t.Box[1], t.Box[2], t.Box[3]
	return min(x, y) <= 0 || x+w >= float64(p.Width)*p.Reduction() || y+h >= float64(p.Height)*p.Reduction()
}

// locateFront finds the outline of a card's front from the printed lines that link it to the MRZ, unless the side's outline holds
// them. It reports whether the picture shows the back as well.
func (r *Reader) locateFront(ctx context.Context, s, main *side) (both bool, err error) {
	back, _ := s.wholeToOriginal().Invert()
	var points []vec
	var right vec
	for _, places := range s.links {
		if len(places) > 0 {
			at := places[0].centre.through(back)
			points, right = append(points, at), at.sub(places[0].centre.add(places[0].down).through(back)).normal()
		}
	}
	holds := func(q scoredQuad) bool {
		return !slices.ContainsFunc(points, func(p vec) bool { return !q.contains(p) })
	}
	if len(points) == 0 || main.MRZ.Format != mrz.TD1 || len(s.candidates) > 0 && holds(s.candidates[0]) {
		return false, nil
	}
	lines, err := s.whole.textLines(ctx, r)
	s.candidates = s.whole.aroundText(lines, right, points...)
	return s.MRZ != nil, err
}
