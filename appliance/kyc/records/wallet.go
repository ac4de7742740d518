package records

import (
	"context"
	"crypto/sha256"
	"encoding/json"

	"gatehouse/appliance/base/problem"
	"gatehouse/engine/wallet"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// WalletMediaType is the media type of a stored presentation.
const WalletMediaType = "application/json"

// UnpackWallet returns the presentation in stored evidence.
func UnpackWallet(data []byte) (*wallet.Presentation, error) {
	p := &wallet.Presentation{}
	if err := json.Unmarshal(data, p); err != nil {
		return nil, problem.New(problem.Damaged, "the wallet's presentation cannot be read back").WithCause(err)
	}
	return p, nil
}

// ReadWalletResponse reads a presentation that waits for its browser, and returns the SHA-256 of its file too.
func (s *Store) ReadWalletResponse(ctx context.Context, row *command.Session, e *command.Evidence) (_ *wallet.Presentation, digest []byte, err error) {
	data, err := s.ReadEvidence(ctx, row, &command.Evidence{Id: e.Id, Slot: state.SlotWallet, Class: e.Class, Blob: e.Blob, Size: e.Size})
	if err != nil {
		return nil, nil, err
	}
	p, err := UnpackWallet(data)
	return p, new(sha256.Sum256(data))[:], err
}

// PictureIn returns the picture file in the data of some evidence: a presentation's portrait, and otherwise the data itself.
func PictureIn(e *command.Evidence, data []byte) ([]byte, error) {
	if e.Slot != state.SlotWallet {
		return data, nil
	}
	p, err := UnpackWallet(data)
	if err != nil {
		return nil, err
	}
	return p.Claimed().Portrait, nil
}
