package session

import (
	"context"
	"errors"
	"io"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/engine/document"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Picture returns a slot's decoded picture, so that only pixels leave the node, never the uploaded bytes. The
// pages of a scan are stacked vertically, and a chip gives its portrait. It records the access in the audit log before it returns.
func (s *Service) Picture(ctx context.Context, c access.Caller, session, slot string) (*picture.Picture, error) {
	if slot == state.SlotChip {
		return s.chipPortrait(ctx, c, session)
	}
	pages, err := s.decodePages(ctx, c, session, slot)
	if err != nil {
		return nil, err
	}
	return picture.StackVertically(pages), nil
}

// CodePortrait returns the portrait in a document's signed code, or the problem NotFound. It is read from the evidence on each
// request, and so is audited and erased with it.
func (s *Service) CodePortrait(ctx context.Context, c access.Caller, session string) (*picture.Picture, error) {
	row, _, err := s.loadPlaces(ctx, c, session)
	if err != nil {
		return nil, err
	}
	for _, slot := range []string{state.SlotBack, state.SlotFront} {
		if state.EvidenceIn(row, slot) == nil {
			continue
		}
		pages, err := s.decodePages(ctx, c, session, slot)
		if err != nil {
			return nil, err
		}
		for _, page := range pages {
			if file := document.FindSignedPortrait(ctx, page, s.trust.Trust(ctx, row.Tenant).UIDAI); file != nil {
				return s.enlargePortrait(ctx, file, slot)
			}
		}
	}
	return nil, problem.New(problem.NotFound, "the pictures have no code with a portrait whose signer is trusted")
}

// enlargePortrait decodes a thumbnail, and makes it large enough to carry a watermark.
func (s *Service) enlargePortrait(ctx context.Context, file []byte, slot string) (*picture.Picture, error) {
	const side = 480
	p, err := s.engine.Decode(ctx, file)
	if err != nil {
		return nil, analysis.PictureProblem(err, slot)
	}
	factor := max(1, side/max(p.Width, p.Height))
	return p.Resize(factor*p.Width, factor*p.Height), nil
}

// Face returns the face cropped from the selfie or the document's portrait. All crops are upright and
// aligned, with the eyes in the same place. It returns the problem NotFound if the verification found no face
// there.
func (s *Service) Face(ctx context.Context, c access.Caller, session string, portrait bool) (*picture.Picture, error) {
	row, places, err := s.loadPlaces(ctx, c, session)
	if err != nil {
		return nil, err
	}
	if state.IsMonitoring(row) {
		return s.importedFace(ctx, c, row, portrait)
	}
	found := places.Face
	face, slot, page := found.Selfie, state.SlotSelfie, 0
	if portrait {
		face = found.Portrait
		slot, page = records.PortraitPlace(row, found.Page)
	}
	if face == nil {
		return nil, problem.New(problem.NotFound, "no face was found in the picture")
	}
	pages, err := s.decodePages(ctx, c, session, slot)
	if err != nil {
		return nil, err
	}
	if page >= len(pages) { // the picture was replaced since
		return nil, problem.New(problem.NotFound, "no face was found in the picture")
	}
	return pages[page].CropPortrait(face.Landmarks[0], face.Landmarks[1]), nil
}

// decodePages decodes a picture's pages, within the memory budget shared with verifications.
func (s *Service) decodePages(ctx context.Context, c access.Caller, session, slot string) ([]*picture.Picture, error) {
	e, r, err := s.openEvidence(ctx, c, session, slot, func(of state.Slot) bool { return of.IsPicture() || of.Kind == state.WalletSlot })
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if e.Size > state.LookupSlot(e.Slot).MaxBytes {
		return nil, problem.New(problem.Damaged, "the evidence in %s has an invalid size", slot)
	}
	if err := s.store.Memory.Acquire(ctx, e.Size); err != nil {
		return nil, err
	}
	defer s.store.Memory.Release(e.Size)
	b := make([]byte, e.Size)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, records.BlobProblem(err, slot)
	}
	if b, err = records.PictureIn(e, b); err != nil {
		return nil, err
	}
	pages, err := s.findImportedPages(ctx, c.Tenant, session, e.Slot, b)
	if pages == nil && err == nil {
		pages, err = s.engine.DecodePagesForDisplay(ctx, b)
	}
	return pages, analysis.PictureProblem(err, slot)
}

// findImportedPages returns the pages of an imported scan that show its document, because the others may be forms with other
// faces. It returns none for any other picture, and for a scan in which it finds no document.
func (s *Service) findImportedPages(ctx context.Context, tenant, session, slot string, file []byte) ([]*picture.Picture, error) {
	row, err := s.store.Session(tenant, session)
	if err != nil || !state.IsMonitoring(row) || (slot != state.SlotFront && slot != state.SlotBack) {
		return nil, err
	}
	v, err := s.activeVerifier(ctx, tenant)
	if err != nil {
		return nil, err
	}
	pages, err := v.FiledPages(ctx, file)
	if errors.As(err, new(*measurement.InputError)) {
		return nil, nil
	}
	return pages, err
}

// storedPlaces holds what a result says about where things are in the pictures.
type storedPlaces struct {
	Face struct {
		Portrait, Selfie *struct {
			Landmarks [5][2]float64 `json:"landmarks"`
		}
		Page int `json:"portrait_page"`
	}
	Outlines records.Outlines
}

// loadPlaces returns a session with the places in its result, which are empty if there is no result.
func (s *Service) loadPlaces(ctx context.Context, c access.Caller, session string) (*command.Session, *storedPlaces, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, nil, err
	}
	places := new(storedPlaces)
	row, err := s.store.Session(c.Tenant, session)
	if err != nil || row.Outcome == "" || row.State == state.Erased || state.IsMonitoring(row) {
		return row, places, err
	}
	u, _, err := s.store.Subject(row.Tenant, row.Subject)
	if err != nil {
		return nil, nil, err
	}
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) { return v.Result(row.Tenant, row.Id) })
	if err != nil {
		return nil, nil, err
	}
	if err := records.OpenJSON(u, records.Place("results", "detail", row.Id), result.Detail, places); err != nil {
		return nil, nil, records.DamagedError(err, "the result of session "+row.Id)
	}
	return row, places, nil
}

// rectifiedWidth is the width of a rectified document in pixels. With its margins, it fits the console's 1600.
const rectifiedWidth = 1480

// Rectified returns the document in a slot as if it had been scanned, or the problem NotFound if the verification found
// no outline in that picture. It is computed from the evidence on each request, and so is audited and erased with it.
func (s *Service) Rectified(ctx context.Context, c access.Caller, session, slot string) (*picture.Picture, error) {
	row, found, err := s.loadPlaces(ctx, c, session)
	if err != nil {
		return nil, err
	}
	evidence := state.EvidenceIn(row, slot).GetId()
	outlines := found.Outlines[evidence]
	if outlines == nil {
		return nil, problem.New(problem.NotFound, "no outline of a document was found in the picture").WithAdvice("look at the original")
	}
	pages, err := s.decodePages(ctx, c, session, evidence)
	if err != nil {
		return nil, err
	}
	for i, o := range outlines[:min(len(outlines), len(pages))] {
		if o != nil {
			pages[i] = o.Rectify(pages[i], rectifiedWidth).Picture
		}
	}
	return picture.StackVertically(pages), nil
}
