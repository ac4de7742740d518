// Package terminal reads the chip of a travel document through a relay that it does not trust (ICAO Doc 9303, parts 10 and 11).
//
// The protocols are gmrtd's. That library trusts the chip, so it gets only answers and parameters that were checked here, and
// neither its panics nor its error texts, which quote keys and data, leave this package. It reads no file and sees no
// certificate: the files go to chip.Verify, like uploaded ones. The package's README lists what is guarded.
package terminal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/password"

	"gatehouse/engine/chip"
)

// Every error about a chip or a relay wraps one of these. Their texts hold nothing of the chip but status words.
var (
	ErrAccess      = errors.New("the chip refuses the MRZ or the card access number")
	ErrNoPassport  = errors.New("the card is no electronic travel document")
	ErrInterrupted = errors.New("the reading was interrupted")
	ErrUnsupported = errors.New("the chip cannot be read")
	ErrRelay       = errors.New("the answers are not those of a document's chip")
)

// Relay passes commands to a chip.
type Relay interface {
	// Exchange is one round trip. It returns each answer with its status word, and stops at the first command that the chip does not answer.
	Exchange(ctx context.Context, commands [][]byte) (answers [][]byte, err error)
}

// Options describes one reading.
type Options struct {
	Access    Access
	MaxAnswer int               // the most data bytes that the reader can receive; above 256, extended lengths are tried
	Nonce     []byte            // the session's, for active authentication, which is left out without it
	Progress  func(percent int) // may be nil; the number never falls
}

// session is one reading.
type session struct {
	ctx     context.Context
	relay   Relay
	options Options

	password *password.Password
	offered  []chip.PACEInfo     // by EF.CardAccess, which is not signed
	nfc      *iso7816.NfcSession // has the keys while the chip is open

	commands int // sent so far
	piece    int // how many bytes one READ BINARY asks for
	longest  int // the most that one has brought
	percent  int
}

// Read opens a chip, reads the files that chip.Verify uses, and asks for the proofs that they announce. It verifies no
// signature, so the files and their Proof mean nothing until chip.Verify has judged them. An error comes without files.
func Read(ctx context.Context, r Relay, o Options) (files chip.Files, err error) {
	if slog.Default().Enabled(ctx, slog.LevelDebug) {
		return chip.Files{}, errors.New("no chip is read while the default logger takes debug messages, because they would hold keys and personal data")
	}
	defer func() {
		if recover() != nil {
			files = chip.Files{}
			err = errDamaged
		}
	}()
	s := &session{ctx: ctx, relay: r, options: o, piece: shortPiece}
	if o.MaxAnswer > shortAnswer {
		s.piece = max(shortPiece, min(o.MaxAnswer-protectionSize, longPiece))
	}
	if s.password, err = o.Access.password(); err != nil {
		return chip.Files{}, err
	}
	if files, err = s.read(); err != nil {
		return chip.Files{}, err
	}
	s.report(100)
	return files, nil
}

func (s *session) read() (chip.Files, error) {
	if err := s.readCardAccess(); err != nil {
		return chip.Files{}, err
	}
	if err := s.open(); err != nil {
		return chip.Files{}, err
	}
	s.report(percentOpen)
	f, err := s.readDocument()
	if err != nil {
		return f, err
	}
	// A DG14 that cannot be parsed offers nothing here, and chip.Verify does not let it pass as one without a proof.
	signed, err := chip.ParseSecurityInfos(f.Data[chip.DG14])
	if err == nil {
		if err := s.checkOffer(signed); err != nil {
			return f, err
		}
	}
	if f.Response, err = s.signNonce(f.Data[chip.DG15]); err != nil {
		return f, err
	}
	if f.Proof, err = s.authenticateChip(signed); err != nil {
		return f, err
	}
	if f.Proof == "" {
		if err := s.proveByMapping(&f, signed); err != nil {
			return f, err
		}
	}
	if f.Check() != nil {
		return f, fmt.Errorf("%w: its files are damaged", ErrUnsupported)
	}
	return f, nil
}

// checkOffer compares EF.CardAccess with a signed file, so that a relay can neither add a variant of PACE nor force a weaker one
// or BAC. A file that names no variant contradicts nothing: the chip then has at least the protection that its issuer promised.
func (s *session) checkOffer(signed chip.SecurityInfos) error {
	added := slices.ContainsFunc(s.offered, func(p chip.PACEInfo) bool { return !slices.Contains(signed.PACE, p) })
	hidden := slices.ContainsFunc(signed.PACE, func(p chip.PACEInfo) bool { return canRun(p) && !slices.Contains(s.offered, p) })
	if len(signed.PACE) > 0 && (added || hidden) {
		return fmt.Errorf("%w: EF.CardAccess differs from the signed files", ErrRelay)
	}
	return nil
}

// Reading the data groups takes the time between these two marks.
const (
	percentOpen = 10
	percentRead = 90
)

func (s *session) report(percent int) {
	if percent > s.percent && s.options.Progress != nil {
		s.percent = percent
		s.options.Progress(percent)
	}
}
