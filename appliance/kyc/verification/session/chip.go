package session

import (
	"bytes"
	"context"
	"encoding/asn1"
	"errors"
	"fmt"
	"io"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/analysis"
	"gatehouse/cluster/replica"
	"gatehouse/engine/chip"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ResponseField names a chip's response to the nonce, in forms and in problems.
const ResponseField = "chip_response"

// newNonce returns a challenge for active authentication.
func (s *Service) newNonce() ([]byte, error) {
	nonce := make([]byte, chip.NonceSize)
	if _, err := io.ReadFull(s.store.Rand, nonce); err != nil {
		return nil, fmt.Errorf("making a nonce: %w", err)
	}
	return nonce, nil
}

// suspectsClone judges a chip's proof when it arrives, so that a copy cannot hide a wrong one behind a later reading without any.
func (s *Service) suspectsClone(ctx context.Context, row *command.Session, files *chip.Files) (bool, error) {
	if files == nil {
		return false, nil
	}
	isFinalised, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil || !isFinalised {
		return false, err
	}
	verifier, err := s.activeVerifier(ctx, row.Tenant)
	if err != nil {
		return false, err
	}
	return verifier.SuspectsClone(files, row.ChipNonce)
}

// ChipProblem converts an error of package chip to a problem for the caller.
func ChipProblem(err error) error {
	if err == nil {
		return nil
	}
	p := problem.New(problem.NotAChip, "%v", err).WithField(state.SlotChip)
	if errors.Is(err, chip.ErrBiometric) {
		return p.WithAdvice("send the chip's files again without DG3 and DG4; none of them was stored")
	}
	return p
}

// CheckChip returns an error if no session of the caller would accept the chip data. It checks their structure and
// leaves the signatures to the verification, whose findings the sender must not learn.
func (s *Service) CheckChip(c access.Caller, f *chip.Files) error {
	if err := checkTakesChips(c); err != nil {
		return err
	}
	if isBiometricGroup(f.Response) {
		return ChipProblem(chip.ErrBiometric)
	}
	if err := f.Check(); err != nil {
		return ChipProblem(err)
	}
	if len(f.Response) > 0 && f.Data[chip.DG15] == nil {
		return problem.New(problem.NotAChip, "the response cannot be checked without DG15").WithField(ResponseField).
			WithAdvice("send DG15 too, or leave the response out")
	}
	return nil
}

// checkTakesChips refuses a test tenant, which must never hold a real person's data.
func checkTakesChips(c access.Caller) error {
	if c.Test != state.SpecimenTenant {
		return nil
	}
	return problem.New(problem.NotASpecimen, "a test tenant simulates its decisions from pictures and accepts no chip data").WithField(state.SlotChip).
		WithAdvice("try a specimen chip in a real tenant, on a node that accepts specimens")
}

// isBiometricGroup reports whether a response is DG3 or DG4. The tag alone does not tell, because a signature may begin
// with any byte.
func isBiometricGroup(response []byte) bool {
	const dg3, dg4, templateGroup = 0x63, 0x76, "\x7f\x61"
	var group asn1.RawValue
	_, err := asn1.Unmarshal(response, &group)
	return err == nil && (response[0] == dg3 || response[0] == dg4) && bytes.HasPrefix(group.Bytes, []byte(templateGroup))
}

// packChip checks the chip data for a session, and returns them as they are stored.
func (s *Service) packChip(c access.Caller, row *command.Session, f *chip.Files) (*content, error) {
	if err := s.CheckChip(c, f); err != nil {
		return nil, err
	}
	if len(f.Response) > 0 && len(row.ChipNonce) == 0 && row.State != state.Erased {
		return nil, problem.New(problem.BadValue, "the session has no nonce, because it began before the cluster's upgrade was finalised").
			WithField(ResponseField).WithAdvice("begin a new session, or leave the response out")
	}
	b, err := records.PackChip(f)
	return &content{bytes.NewReader(b), records.ChipMediaType, state.LookupSlot(state.SlotChip).MaxBytes}, err
}

// Chip opens a session's chip data, or the replaced chip data with the given ID. It records the access in the audit
// log before it returns.
func (s *Service) Chip(ctx context.Context, c access.Caller, session, which string) (*command.Evidence, *replica.Reader, error) {
	return s.openEvidence(ctx, c, session, which, func(slot state.Slot) bool { return slot.Kind == state.ChipSlot })
}

// chipPortrait decodes the picture in the DG2 of a session's chip. Whether that is authentic is in the session's result.
func (s *Service) chipPortrait(ctx context.Context, c access.Caller, session string) (*picture.Picture, error) {
	e, r, err := s.Chip(ctx, c, session, state.SlotChip)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := s.store.Memory.Acquire(ctx, e.Size); err != nil {
		return nil, err
	}
	defer s.store.Memory.Release(e.Size)
	archive, err := io.ReadAll(r)
	if err != nil {
		return nil, records.BlobProblem(err, state.SlotChip)
	}
	files, err := records.UnpackChip(archive)
	if err != nil {
		return nil, err
	}
	portrait, err := files.Portrait()
	if err != nil {
		return nil, problem.New(problem.NotFound, "the chip has no portrait that can be read").WithCause(err)
	}
	pages, err := s.engine.DecodePagesForDisplay(ctx, portrait)
	if err != nil {
		return nil, analysis.PictureProblem(err, state.SlotChip)
	}
	return pages[0], nil
}
