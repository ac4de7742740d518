package document

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
)

// Limits of the search for the one-line MRZ of a driving licence.
const (
	maxLicenceLines = 8  // the longest lines are tried
	minLicenceRatio = 10 // length over height
	// minLicenceNumber is the length below which a printed number may be found in the line by chance.
	minLicenceNumber = 6
)

// readLicenceLine adds the values of a driving licence's one-line MRZ to a side whose print has been read. The
// line does not name the holder, so it does not become the document's MRZ.
func (r *Reader) readLicenceLine(ctx context.Context, s *side) error {
	found, err := r.findLicenceLine(ctx, s.whole)
	if err != nil || found == nil {
		return err
	}
	f, err := mrz.Parse(mrz.IDL, found.Lines, s.today)
	if err != nil {
		return err
	}
	if printed := alphanumeric(s.Fields[FieldNumber].Value); f.Number == "" && len(printed) >= minLicenceNumber && strings.Contains(f.Optional, printed) {
		f.Number = printed
	}
	values := map[string]string{FieldNumber: f.Number, FieldIssuer: f.Issuer, FieldExpiry: f.Expiry.ISO}
	if !found.Trusted { // It may fill a gap or confirm the print, but not overrule it.
		for name, value := range values {
			if printed, ok := s.Fields[name]; ok && !s.compareValues(name, value, printed.Value, FromPrint).Agrees() {
				delete(values, name)
			}
		}
	}
	s.Merge(Reading{Source: FromMRZ, Type: DrivingLicence, Values: values})
	return nil
}

// findLicenceLine returns a line that is fully visible, names a country and has a correct check digit without
// a repair, or nil.
func (r *Reader) findLicenceLine(ctx context.Context, seen *detections) (*candidate, error) {
	if isTooSmall(seen.p) {
		return nil, nil
	}
	boxes, err := seen.textLines(ctx, r)
	if err != nil {
		return nil, err
	}
	lines := slices.DeleteFunc(joinIntoLines(boxes), func(b box) bool { return b.ratio() < minLicenceRatio })
	slices.SortStableFunc(lines, func(a, b box) int { return cmp.Compare(b.long, a.long) })
	s := r.newSearch(seen.p, nil)
	for _, l := range lines[:min(len(lines), maxLicenceLines)] {
		for _, flipped := range []bool{false, true} {
			c, err := s.readAsLicenceLine(ctx, l, flipped)
			if err != nil || c != nil && c.Valid && c.Listed && c.misfits() == 0 && c.CheckDigitRepairs() == 0 && c.Score > minLicenceScore {
				return c, err
			}
		}
	}
	return nil, nil
}

// minLicenceScore, in nats per character, refuses a line that the grammar has changed by more than a look-alike.
const minLicenceScore = -0.2

// readAsLicenceLine reads a line in one direction. The fast model rules out ordinary text first.
func (s *mrzSearch) readAsLicenceLine(ctx context.Context, l box, flipped bool) (*candidate, error) {
	c := crop{flipped: flipped, stretch: 1}
	var best *candidate
	for _, model := range []*recogniser{s.r.mrzModel, s.r.text} {
		if model == nil {
			continue
		}
		s.model = model
		e, err := s.emissions(ctx, l, c)
		if err != nil {
			return nil, err
		}
		found := decodeAs(mrz.IDL, []emission{e})
		if found == nil || !found.Listed {
			break
		}
		found.lines, found.flipped = []box{l}, flipped
		if found = found.verifyGlyphs(s.p); found.Trusted {
			return found, nil
		}
		if best == nil || found.rank > best.rank {
			best = found
		}
	}
	return best, nil
}
