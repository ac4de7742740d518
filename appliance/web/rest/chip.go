package rest

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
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
		return problem.New(problem.Malformed, "the part %s appears twice", name).WithField(name)
	case len(b) == 0:
		return problem.New(problem.NotAChip, "the part %s is empty", name).WithField(name).
			WithAdvice("send the chip's response to the nonce, or leave the part out")
	}
	f.files.Response = b
	return nil
}

// PutChip stores one reading of a document's chip, completely or not at all.
func (s *Server) PutChip(w http.ResponseWriter, r *http.Request, id api.SessionID) {
	s.handle(w, r, func(c access.Caller) error {
		r.Body = http.MaxBytesReader(w, r.Body, chip.MaxSize+FormOverhead)
		parts, err := newFormReader(r)
		if err != nil {
			return err
		}
		form := &chipForm{files: &chip.Files{}, budget: &s.forms}
		defer form.release()
		if err := form.readAll(parts); err != nil {
			return err
		}
		e, err := s.Sessions.Put(r.Context(), c, session.Upload{Session: id, Slot: state.SlotChip, Chip: form.files})
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, chipResponse(e))
	})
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
			return problem.New(problem.UnknownMember, "unknown part %.80q", name).WithField(strings.ToValidUTF8(name, "?")).
				WithAdvice("send each file of the chip as a part named chip, and its response to the nonce as chip_response")
		}
		if err := f.add(p); err != nil {
			return err
		}
	}
}

// GetChip sends a session's chip data as a ZIP archive.
func (s *Server) GetChip(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.GetChipParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		which, err := selectEvidence(state.SlotChip, params.Evidence)
		if err != nil {
			return err
		}
		e, data, err := s.Sessions.Chip(r.Context(), c, id, which)
		if err != nil {
			return err
		}
		w.Header().Set("Content-Disposition", `attachment; filename="chip.zip"`)
		s.sendEvidence(w, c, e, data)
		return nil
	})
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
		out.ChipNonce = ptrOrNil(hex.EncodeToString(row.ChipNonce))
	}
}
