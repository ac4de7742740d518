package rest

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime/multipart"

	"gatehouse/appliance/api"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/web/relayconn"
	"gatehouse/engine/chip"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxChipFiles limits the files of one chip. It has at most 16 data groups, EF.COM and EF.SOD.
const maxChipFiles = 32

// chipForm collects the parts of a form that hold chip data. They stay in memory until all have been checked.
type chipForm struct {
	files  *chip.Files // nil until the first part
	parts  int
	budget *memoryBudget
	n      int64 // bytes taken from the budget
}

func (f *chipForm) release() { f.budget.release(f.n) }

// add reads a file of the chip or its response.
func (f *chipForm) add(p *multipart.Part) error {
	name := p.FormName()
	body := &budgetedReader{ReadCloser: p, budget: f.budget, full: func() error {
		return problem.New(problem.Overloaded, "too many uploads are already running")
	}}
	b, err := io.ReadAll(io.LimitReader(body, chip.MaxFileSize+1))
	f.n += body.n
	if f.files == nil {
		f.files = &chip.Files{}
	}
	switch {
	case err != nil:
		return wrapFormError(err)
	case len(b) > chip.MaxFileSize:
		return problem.New(problem.TooLarge, "a part %s is too large", name).WithField(name).WithLimit(fmt.Sprintf("%d bytes", chip.MaxFileSize))
	case f.n > chip.MaxSize || f.parts >= maxChipFiles:
		return problem.New(problem.TooLarge, "the chip data is too large").WithField(name).
			WithLimit(fmt.Sprintf("%d bytes in %d parts", chip.MaxSize, maxChipFiles))
	case name == state.SlotChip:
		f.parts++
		file := p.FileName()
		if !chip.IsUsualName(file) { // it may name a person
			file = fmt.Sprintf("file %d", f.parts)
		}
		return session.ChipProblem(f.files.Add(file, b))
	case f.files.Response != nil:
		return repeatedPart(name)
	case len(b) == 0:
		return problem.New(problem.NotAChip, "the part %s is empty", name).WithField(name).
			WithAdvice("send the chip's response to the nonce, or leave the part out")
	}
	f.files.Response = b
	return nil
}

// putChip stores one reading of a document's chip, completely or not at all.
func (s *Server) putChip(r *request, id string) (*api.Chip, error) {
	limitBody(r.w, r.Request, chip.MaxSize+FormOverhead)
	parts, err := newFormReader(r.Request)
	if err != nil {
		return nil, err
	}
	form := &chipForm{files: &chip.Files{}, budget: &s.forms}
	defer form.release()
	if err := form.readAll(parts); err != nil {
		return nil, err
	}
	e, err := s.Sessions.Put(r.ctx, r.who, session.Upload{Session: id, Slot: state.SlotChip, Chip: form.files})
	if err != nil {
		return nil, err
	}
	return chipResponse(e), nil
}

// readAll reads a form that holds nothing but chip data.
func (f *chipForm) readAll(parts *formReader) error {
	for {
		p, err := parts.next()
		if errors.Is(err, io.EOF) {
			return wrapFormError(parts.drain())
		}
		if err != nil {
			return err
		}
		if name := p.FormName(); name != state.SlotChip && name != session.ResponseField {
			return unknownPart(name).
				WithAdvice("send each file of the chip as a part named chip, and its response to the nonce as chip_response")
		}
		if err := f.add(p); err != nil {
			return err
		}
	}
}

// relayChip reads a document's chip through the caller.
func (s *Server) relayChip(r *request, id string) error {
	err := relayconn.ReadChip(r.w, r.Request, s.Sessions, r.who, id, nil)
	failure, isTold := errors.AsType[*chiprelay.Failure](err)
	if !isTold {
		return err
	}
	if failure.Cause != nil {
		s.report(r.who, failure.Cause)
	}
	return nil
}

// getChip sends a session's chip data as a ZIP archive.
func (s *Server) getChip(r *request, id string, params api.GetChipParams) error {
	which, err := selectEvidence(state.SlotChip, params.Evidence)
	if err != nil {
		return err
	}
	e, data, err := s.Sessions.Chip(r.ctx, r.who, id, which)
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Disposition", `attachment; filename="chip.zip"`)
	s.sendEvidence(r.w, r.who, e.Class, data)
	return nil
}

func chipResponse(e *command.Evidence) *api.Chip {
	return &api.Chip{Id: e.Id, Bytes: e.Size, Tries: int(e.Tries), AddedAt: timeFromNs(e.AddedNs)}
}

// addChip adds a session's chip data to its API form, and the nonce if a chip has answered it or still can.
func addChip(out *api.Session, row *command.Session) {
	if e := state.EvidenceIn(row, state.SlotChip); e != nil {
		out.Chip = chipResponse(e)
	}
	if out.Chip != nil || row.State == state.Created || row.State == state.Collecting {
		out.ChipNonce = opt.Of(hex.EncodeToString(row.ChipNonce))
	}
}
