package terminal

import (
	"cmp"
	"encoding/asn1"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gmrtd/gmrtd/bac"
	"github.com/gmrtd/gmrtd/document"
	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/pace"
	"github.com/gmrtd/gmrtd/password"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/internal/secure"
)

// Access is what opens a chip: a card access number or, without one, three fields as the MRZ has them, without check digits.
type Access struct {
	Number        string
	Birth, Expiry string // YYMMDD
	CAN           string
}

// Check returns ErrAccess for data that can open no chip.
func (a Access) Check() error {
	_, err := a.password()
	return err
}

func (a Access) password() (*password.Password, error) {
	if a.CAN != "" {
		if !regexp.MustCompile(`^[0-9]{6}$`).MatchString(a.CAN) {
			return nil, fmt.Errorf("%w: a card access number has 6 digits", ErrAccess)
		}
		return password.NewPasswordCan(a.CAN), nil
	}
	// A number that continues in the optional data has up to 23 characters, and unknown parts of a date are fillers.
	if regexp.MustCompile(`^[A-Z0-9<]{1,23} [0-9<]{6} [0-9<]{6}$`).MatchString(a.Number + " " + a.Birth + " " + a.Expiry) {
		if p, err := password.NewPasswordMrzi(a.Number, a.Birth, a.Expiry); err == nil {
			return p, nil
		}
	}
	return nil, fmt.Errorf("%w: the document's number, the date of birth or the date of expiry is not as an MRZ has it", ErrAccess)
}

// The numbers of the curves are those of Doc 9303-11, section 9.5.1.
const (
	firstCurve = 8
	curveP521  = 18
)

// paceTries leaves one honest chip in 20,000 refused, whose holder tries again. More would slow a chip that delays after wrong passwords.
const paceTries = 2

// canRun reports whether the library has a variant: the generic or the chip authentication mapping, on a standard curve.
func canRun(p chip.PACEInfo) bool {
	variant, ok := strings.CutPrefix(p.Protocol, "0.4.0.127.0.7.2.2.4.")
	known := slices.Contains([]string{"2.1", "2.2", "2.3", "2.4", "6.2", "6.3", "6.4"}, variant)
	return ok && known && p.Parameters >= firstCurve && p.Parameters <= curveP521
}

// bestPACE returns the offered variant with the strongest cipher, which has the highest identifier.
func (s *session) bestPACE(cam bool) (chip.PACEInfo, bool) {
	usable := slices.DeleteFunc(slices.Clone(s.offered), func(p chip.PACEInfo) bool { return !canRun(p) || p.IsCAM() != cam })
	if len(usable) == 0 {
		return chip.PACEInfo{}, false
	}
	return slices.MaxFunc(usable, func(a, b chip.PACEInfo) int { return cmp.Compare(a.Protocol, b.Protocol) }), true
}

// readCardAccess learns the variants of PACE. If a relay hides or spoils the file, checkOffer notices later.
func (s *session) readCardAccess() error {
	f := &file{name: "EF.CardAccess", id: idCardAccess, limit: maxSmallFile}
	// A phone may have selected the application already. Some chips refuse to select the master file, in which they start.
	answers, err := s.send(selectMaster(), selectFile(f.id))
	if err != nil || !answers[1].IsSuccess() {
		return err
	}
	if err := s.fetch(f); err != nil && !errors.Is(err, ErrUnsupported) {
		return err
	}
	if infos, err := chip.ParseSecurityInfos(f.data); err == nil {
		s.offered = infos.PACE
	}
	return nil
}

// open starts a secure session, or a new one, and selects the application. A chip that offers PACE never gets BAC.
func (s *session) open() error {
	variant, ok := s.bestPACE(false)
	if !ok {
		variant, ok = s.bestPACE(true)
	}
	if ok {
		if _, err := s.runPACE(variant, nil); err != nil {
			return err
		}
		return s.enterApplication()
	}
	if err := s.close(); err != nil {
		return err
	}
	if err := s.enterApplication(); err != nil {
		return err
	}
	if s.options.Access.CAN != "" {
		return fmt.Errorf("%w with a card access number; use the MRZ", ErrUnsupported)
	}
	err := s.run(nil, func(nfc *iso7816.NfcSession) error {
		return bac.NewBAC(nfc, new(document.Document), s.password).DoBAC()
	})
	if r := (refusal{}); errors.As(err, &r) && r.instruction == iso7816.INS_EXTERNAL_AUTHENTICATE {
		return ErrAccess
	}
	return err
}

// close ends the session or the attempt before, if there was one. An unprotected command does that, and may be refused for it.
func (s *session) close() error {
	if s.nfc == nil {
		return nil
	}
	s.nfc = nil
	_, err := s.send(selectMaster(), selectMaster())
	return err
}

func (s *session) enterApplication() error {
	answers, err := s.send(command{instruction: iso7816.INS_SELECT, p1: 0x04, p2: 0x0c, data: []byte("\xa0\x00\x00\x02\x47\x10\x01")})
	if err == nil && !answers[0].IsSuccess() {
		return ErrNoPassport
	}
	return err
}

// runPACE opens the chip. With PACE-CAM, it reports whether the chip also holds the private part of a key.
func (s *session) runPACE(variant chip.PACEInfo, keys []document.ChipAuthenticationPublicKeyInfo) (proven bool, err error) {
	var parameters []byte
	if slices.ContainsFunc(s.offered, func(p chip.PACEInfo) bool { return p.Parameters != variant.Parameters }) {
		parameters = secure.Object(0x84, []byte{byte(variant.Parameters)})
	}
	// The library is shown one variant, and an EF.CardSecurity, so that it neither chooses nor reads anything itself.
	var doc document.Document
	info := document.PaceInfo{Protocol: identifier(variant.Protocol), ParameterId: big.NewInt(int64(variant.Parameters))}
	doc.Mf.CardAccess = &document.CardAccess{SecurityInfos: &document.SecurityInfos{PaceInfos: []document.PaceInfo{info}}}
	doc.Mf.CardSecurity = &document.CardSecurity{SecurityInfos: &document.SecurityInfos{ChipAuthPubKeyInfos: keys}}
	for range tries(variant.Parameters == curveP521, paceTries) {
		if err := s.close(); err != nil {
			return false, err
		}
		err := s.run(parameters, func(nfc *iso7816.NfcSession) error { return pace.NewPace(nfc, &doc, s.password).DoPACE() })
		if s.nfc.SM != nil { // Both tokens were right, and only the proof can have failed.
			return doc.ChipAuthStatus == document.CHIP_AUTH_STATUS_PACE_CAM, nil
		}
		// Only the last step, which carries the token, is not chained.
		if r := (refusal{}); !errors.As(err, &r) || r.instruction != iso7816.INS_GENERAL_AUTHENTICATE || r.class == classChained {
			return false, cmp.Or(err, errDamaged)
		}
	}
	return false, ErrAccess
}

// identifier converts an object identifier that was compared with known ones.
func identifier(text string) asn1.ObjectIdentifier {
	var id asn1.ObjectIdentifier
	for arc := range strings.SplitSeq(text, ".") {
		if n, err := strconv.Atoi(arc); err == nil {
			id = append(id, n)
		}
	}
	return id
}
