package terminal

import (
	"bytes"
	"crypto/elliptic"
	"encoding/asn1"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/gmrtd/gmrtd/chipauth"
	"github.com/gmrtd/gmrtd/cms"
	"github.com/gmrtd/gmrtd/document"
	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/oid"

	"gatehouse/engine/chip"
)

// signNonce does the chip's part of active authentication. It returns nil if the chip cannot or will not.
func (s *session) signNonce(dg15 []byte) ([]byte, error) {
	if dg15 == nil || len(s.options.Nonce) != chip.NonceSize {
		return nil, nil
	}
	size := chip.ResponseSize(dg15)
	var lengths []int
	if size > shortPiece && s.options.MaxAnswer >= size+protectionSize {
		lengths = append(lengths, max(size, shortAnswer+1))
	}
	if size <= shortAnswer { // A longer signature would be cut off, and look like a copy's.
		lengths = append(lengths, shortAnswer)
	}
	for _, length := range lengths {
		answers, err := s.send(command{instruction: iso7816.INS_INTERNAL_AUTHENTICATE, data: s.options.Nonce, expected: length})
		if err == nil && answers[0].IsSuccess() && !isCutOff(answers[0].Data, size) {
			return answers[0].Data, nil
		}
		if size > shortPiece && (errors.Is(err, errClosed) || errors.Is(err, errSilent)) {
			err = s.open()
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// isCutOff allows for a signature without its leading zeros.
func isCutOff(signature []byte, size int) bool { return size > shortPiece && len(signature) < size-4 }

// authenticationTries leaves one honest chip in two million suspected.
const authenticationTries = 3

const (
	oidECDH     = "0.4.0.127.0.7.2.2.3.2." // and 1 for 3DES, or 2 to 4 for AES
	oidECDH3DES = oidECDH + "1"
)

// authenticateChip runs chip authentication. A chip that refuses to take part gives no proof, and is open afterwards.
func (s *session) authenticateChip(signed chip.SecurityInfos) (chip.Proof, error) {
	forms, curve := chooseKey(signed)
	var proof chip.Proof
	wasDamaged := false
	for _, infos := range forms {
		for range tries(curve.Params().BitSize == 521, authenticationTries) {
			rekeyed, err := s.agreeOnKeys(infos)
			// A copy never protects its answer. If a later try succeeds, the damage was the link's.
			isDamaged := rekeyed && errors.Is(err, errDamaged)
			isRefused := isRefusal(err) || errors.Is(err, errClosed) || isDamaged
			wasDamaged = wasDamaged || isDamaged
			switch {
			case rekeyed && err == nil && wasDamaged:
				return "", errDamaged
			case rekeyed && err == nil:
				return chip.ChipAuthentication, nil
			case !isRefused:
				return "", err
			}
			if err := s.open(); err != nil {
				return "", err
			}
			if !rekeyed {
				break
			}
			proof = chip.ProofFailed
		}
	}
	return proof, nil
}

// agreeOnKeys reports whether the chip took the terminal's key. The proof is its first protected answer under the new keys.
func (s *session) agreeOnKeys(infos *document.SecurityInfos) (rekeyed bool, err error) {
	var doc document.Document
	doc.Mf.Lds1.Dg14 = &document.DG14{SecInfos: infos}
	before := s.nfc.SM
	err = s.run(nil, func(nfc *iso7816.NfcSession) error { return chipauth.NewChipAuth(nfc, &doc).DoChipAuth() })
	return s.nfc.SM != before, err
}

// chooseKey returns one key with its strongest cipher, in each form that a chip may expect, or nil if the library can use none.
func chooseKey(signed chip.SecurityInfos) ([]*document.SecurityInfos, elliptic.Curve) {
	ciphers := slices.DeleteFunc(slices.Clone(signed.Ciphers), func(c chip.ChipCipher) bool {
		return !slices.Contains([]string{oidECDH3DES, oidECDH + "2", oidECDH + "3", oidECDH + "4"}, c.Protocol)
	})
	slices.SortStableFunc(ciphers, func(a, b chip.ChipCipher) int { return strings.Compare(b.Protocol, a.Protocol) })
	if len(signed.Ciphers) == 0 { // French passports name none.
		ciphers = []chip.ChipCipher{{Protocol: oidECDH3DES}}
	}
	for _, c := range ciphers {
		for _, k := range signed.Keys {
			public, curve := parseKey(k)
			if curve == nil || (c.KeyID != nil && k.ID != nil && c.KeyID.Cmp(k.ID) != 0) {
				continue
			}
			var id *big.Int
			if k.ID != nil && k.ID.Sign() > 0 { // The library would encode 0 as nothing.
				id = k.ID
			}
			keys := []document.ChipAuthenticationPublicKeyInfo{{Protocol: oid.OidPkEcdh, ChipAuthenticationPublicKey: public, KeyId: id}}
			cipher := []document.ChipAuthenticationInfo{{Protocol: identifier(c.Protocol), KeyId: id}}
			forms := []*document.SecurityInfos{{ChipAuthPubKeyInfos: keys, ChipAuthInfos: cipher}}
			// Without a cipher, the library sends the single command that the standard prescribes for 3DES, but names no key in it.
			if c.Protocol == oidECDH3DES && len(signed.Keys) == 1 {
				forms = slices.Insert(forms, 0, &document.SecurityInfos{ChipAuthPubKeyInfos: keys})
			}
			return forms, curve
		}
	}
	return nil, nil
}

// parseKey returns the curve only if the library knows it, and the key is a point of it.
func parseKey(k chip.ChipKey) (public cms.SubjectPublicKeyInfo, curve elliptic.Curve) {
	if _, err := asn1.Unmarshal(k.Info, &public); err != nil || k.Protocol != chip.OIDKeyECDH {
		return cms.SubjectPublicKeyInfo{}, nil
	}
	if c, point, err := public.GetEcCurveAndPubKey(); err == nil && point.X != nil {
		return public, *c
	}
	return public, nil
}

// proveByMapping runs PACE-CAM, if the chip offers it. Its key is in EF.CardSecurity, which can be read only once the chip is open,
// so the chip is opened anew. That file does not name its document. What ties them is that the proven chip sends EF.SOD again.
func (s *session) proveByMapping(f *chip.Files, dg14 chip.SecurityInfos) error {
	variant, ok := s.bestPACE(true)
	if !ok {
		return nil
	}
	if _, err := s.send(selectMaster()); err != nil {
		return err
	}
	security := &file{name: "EF.CardSecurity", id: idCardSecurity, limit: maxSmallFile}
	s.piece = min(s.piece, max(s.longest, shortPiece)) // A failed length would open the chip anew, in the application.
	if err := s.fetch(security); err != nil {
		return err
	}
	signed, err := chip.ParseSecurityInfos(security.data)
	if err != nil {
		return fmt.Errorf("%w: EF.CardSecurity is damaged or has an unknown format", ErrUnsupported)
	}
	if err := s.checkOffer(signed); err != nil {
		return err
	}
	point := mappingKey(signed, variant)
	// A chip must not escape the keys in DG14, which are certainly the document's, by refusing chip authentication.
	isSame := func(k chip.ChipKey) bool { return bytes.HasSuffix(k.Info, point) }
	if forms, _ := chooseKey(dg14); point == nil || (forms != nil && !slices.ContainsFunc(dg14.Keys, isSame)) {
		return nil
	}
	key := document.ChipAuthenticationPublicKeyInfo{}
	key.ChipAuthenticationPublicKey.Algorithm.Algorithm = oid.OidBsiDeEcKeyType
	key.ChipAuthenticationPublicKey.Algorithm.Parameters.Bytes = []byte{byte(variant.Parameters)}
	key.ChipAuthenticationPublicKey.SubjectPublicKey.Bytes = point
	proven, err := s.runPACE(variant, []document.ChipAuthenticationPublicKeyInfo{key})
	if err != nil {
		return err
	}
	if !proven {
		f.Proof = chip.ProofFailed
		return nil
	}
	if err := s.confirmDocument(f.Data[chip.SOD]); err != nil {
		return err
	}
	f.Proof = chip.PACECAM
	f.CardSecurity = security.data
	return nil
}

// confirmDocument checks that the present session, and no later one, has the same EF.SOD.
func (s *session) confirmDocument(sod []byte) error {
	proven := s.nfc.SM
	if err := s.enterApplication(); err != nil {
		return err
	}
	again, err := s.readSOD()
	if err == nil && (s.nfc.SM != proven || !bytes.Equal(again, sod)) {
		return fmt.Errorf("%w: the files and the proof come from different chips", ErrRelay)
	}
	return err
}

// mappingKey returns the point for PACE-CAM: that of the key with the curve's number as its own, or else the only one.
func mappingKey(signed chip.SecurityInfos, variant chip.PACEInfo) []byte {
	for _, k := range signed.Keys {
		if len(signed.Keys) == 1 || (k.ID != nil && k.ID.Cmp(big.NewInt(int64(variant.Parameters))) == 0) {
			public, _ := parseKey(k)
			return public.SubjectPublicKey.Bytes
		}
	}
	return nil
}
