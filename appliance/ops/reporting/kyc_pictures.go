package reporting

import (
	"bytes"
	"context"
	"errors"
	"image/jpeg"
	"net/http"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/state"
)

const (
	// maxFullSessions is the number of sessions that a customer's report shows in full: one a year for longer than
	// records are kept. With a few hundred, their pictures would make a file that nobody can send.
	maxFullSessions = 20
	// longSide is 325 dpi for a passport page, enough to read its smallest print. The frames of a video only show
	// a face.
	longSide, frameSide = 1600, 640
	jpegQuality         = 85 // at image/jpeg's default of 75, printed text has halos
)

// sortPictures puts the document before the selfie, and the frames last.
func sortPictures(all []Picture) {
	rank := func(p Picture) int {
		return slices.IndexFunc(state.Slots(), func(s state.Slot) bool { return s.Name == p.Slot })
	}
	slices.SortStableFunc(all, func(a, b Picture) int { return rank(a) - rank(b) })
}

// addPictures loads the pictures of the newest sessions, and of the one that the customer's identity is from.
func (s *Service) addPictures(ctx context.Context, c access.Caller, r *KYC) error {
	for i, x := range r.Sessions {
		x.brief = i >= maxFullSessions && x.ID != r.Customer.Source
		for j := range x.Pictures {
			p := &x.Pictures[j]
			if x.brief {
				p.Omitted = olderSession
			} else if err := s.loadPicture(ctx, c, x.ID, p); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadPicture encodes a picture's pixels anew, so that no uploaded byte gets into a report.
func (s *Service) loadPicture(ctx context.Context, c access.Caller, of string, p *Picture) error {
	which := p.ID
	if p.Slot == state.SlotChip {
		which = p.Slot
	}
	decoded, err := s.Pictures.Picture(ctx, c, of, which)
	if isLasting(err) {
		p.Omitted = unreadable
		return nil
	}
	if err != nil {
		return err
	}
	side := longSide
	if state.LookupSlot(p.Slot).Kind == state.FrameSlot {
		side = frameSide
	}
	var b bytes.Buffer
	err = jpeg.Encode(&b, decoded.FitWithin(side).Image(), &jpeg.Options{Quality: jpegQuality})
	p.JPEG = b.Bytes()
	return err
}

// isLasting reports whether a picture cannot be read however often one tries. Such a picture must not keep
// the rest of the file from a regulator.
func isLasting(err error) bool {
	var p *problem.Problem
	if !errors.As(err, &p) || p.Kind == problem.SubjectErased || p.Kind.Status() == http.StatusTooManyRequests {
		return false
	}
	return p.Kind == problem.Damaged || p.Kind.Status() < http.StatusInternalServerError
}
