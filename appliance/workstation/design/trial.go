package design

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
)

// comparedFields returns the fields that the file of known values can have.
func comparedFields() []string {
	return []string{document.ComparedName, document.FieldBirth, document.FieldNumber, document.FieldExpiry}
}

// test leaves each holder out once, takes the boxes from the fields that the general reader reads better, and draws the others.
func (r *Report) test(ctx context.Context, c Config) (err error) {
	if err := r.learnWithoutEachHolder(c); err != nil {
		return err
	}
	if err := r.readHeldOut(ctx, c); err != nil {
		return err
	}

	if worse := r.worseFields(); len(worse) > 0 {
		if r.Layout, r.File, err = r.Layout.Without(worse); err != nil {
			return err
		}
		r.LeftToGeneral = slices.DeleteFunc(worse, r.Layout.HasBox)
		if err := r.readHeldOut(ctx, c); err != nil {
			return err
		}
	}
	if err := r.judge(); err != nil {
		return err
	}

	for _, p := range r.Pictures {
		if err := r.drawPicture(ctx, c, p); err != nil {
			return err
		}
	}
	return nil
}

func (r *Report) learnWithoutEachHolder(c Config) error {
	holders := r.holders()
	for fold := range min(len(holders), mostFolds) {
		isTested := func(p *Picture) bool { return slices.Index(holders, p.example.Holder)%mostFolds == fold }
		file, _, err := c.learn(slices.DeleteFunc(slices.Clone(r.Pictures), isTested))
		if err != nil { // Then the general reader is tested.
			continue
		}
		l, err := layout.Parse(file)
		if err != nil {
			return err
		}
		for _, p := range r.Pictures {
			if isTested(p) {
				p.heldOut = l
			}
		}
	}
	return nil
}

// readHeldOut reads each picture without a layout, and with the one that has not seen its holder.
func (r *Report) readHeldOut(ctx context.Context, c Config) (err error) {
	for _, p := range r.Pictures {
		if p.general, err = c.read(ctx, p); err != nil {
			return err
		}
		p.tested = p.general
		if p.heldOut == nil {
			continue
		}
		own, _, err := p.heldOut.Without(r.LeftToGeneral)
		if err != nil { // No box is left.
			continue
		}
		if p.tested, err = c.read(ctx, p, own); err != nil {
			return err
		}
	}
	return nil
}

func (c Config) read(ctx context.Context, p *Picture, own ...*layout.Layout) (*document.Document, error) {
	options := document.Options{Today: c.Now(), Text: document.TextCompared, Layouts: own}
	all, _, err := c.Engine.Documents.ReadScans(ctx, []*document.Scan{p.scan}, options)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// gainIn returns by how much the held-out layouts read a field better than the general reader. A wrong value costs three times as much
// as a missing one, which only causes a retake.
func (r *Report) gainIn(field string) (gain int) {
	cost := func(c document.Comparison) int {
		if _, differs := c.Differing[field]; differs {
			return 3
		}
		if slices.Contains(c.Missing, field) {
			return 1
		}
		return 0
	}
	for _, p := range r.Pictures {
		gain += cost(p.general.CompareWith(p.known)) - cost(p.tested.CompareWith(p.known))
	}
	return gain
}

func (r *Report) worseFields() []string {
	return slices.DeleteFunc(comparedFields(), func(field string) bool { return r.gainIn(field) >= 0 })
}

// judge counts the readings, and refuses a layout that has had the chance to gain something and has not. If the general reader reads
// every picture, they cannot tell, and the layout may still help with harder ones.
func (r *Report) judge() error {
	for _, p := range r.Pictures {
		p.Comparison = p.tested.CompareWith(p.known)
		r.HeldOut.add(p.Comparison)
		r.General.add(p.general.CompareWith(p.known))
	}
	r.Gains = slices.ContainsFunc(comparedFields(), func(field string) bool { return r.gainIn(field) > 0 }) ||
		slices.ContainsFunc(r.Pictures, (*Picture).gainsFacts)

	if len(r.worseFields()) == 0 && (r.Gains || !slices.ContainsFunc(r.Pictures, (*Picture).isHard)) {
		return nil
	}
	return fmt.Errorf("%w: a layout gains nothing: of %d pictures, it reads %d as in the file, and the general reader %d; "+
		"use no layout, or check the file's values and add sharper pictures", layout.ErrUnlearned, len(r.Pictures), r.HeldOut.Right, r.General.Right)
}

// isHard reports whether a value was missed or misread. If both readers have another value alike, the file has a typing error.
func (p *Picture) isHard() bool {
	general := p.general.CompareWith(p.known)
	return len(p.Missing)+len(general.Missing) > 0 || !maps.Equal(p.Differing, general.Differing)
}

// gainsFacts reports whether the layout says something that an approval needs, and that the general reader does not find.
func (p *Picture) gainsFacts() bool {
	adds := func(field string) bool {
		return p.tested.Fields[field].Value != "" && p.general.Fields[field].Value == ""
	}
	addsType := p.tested.Type != document.Unknown && p.tested.Type != p.general.Type
	return addsType || adds(document.FieldIssuer) || (p.known.Expiry == "" && adds(document.FieldExpiry))
}

// drawPicture draws the boxes of the final layout, and notes where the captions dispute them.
func (r *Report) drawPicture(ctx context.Context, c Config, p *Picture) error {
	final, err := c.read(ctx, p, r.Layout)
	if err != nil {
		return err
	}

	for _, field := range []string{document.FieldSurname, document.FieldBirth, document.FieldExpiry} {
		isDivided := field != document.FieldSurname || final.Fields[document.FieldGiven].Value != ""
		if isDivided && areUnrelated(final.Fields[field].Value, p.general.Fields[field].Value) {
			r.Disputed[field]++
		}
	}
	if boxes := final.Boxes(); boxes != nil {
		p.Drawing = drawBoxes(p.page, boxes)
	}
	p.page, p.scan = nil, nil
	return nil
}

// areUnrelated reports whether neither of two values is a part of the other, as an empty one is.
func areUnrelated(a, b string) bool { return !strings.Contains(a, b) && !strings.Contains(b, a) }
