package chip

import (
	"math/big"
	"slices"
	"strings"
)

// OIDKeyECDH marks a ChipKey on an elliptic curve.
const OIDKeyECDH = "0.4.0.127.0.7.2.2.1.2"

// These are from Doc 9303-11, section 9.2. An identifier that ends in a dot is a prefix.
const (
	oidChipKey            = "0.4.0.127.0.7.2.2.1."
	oidChipAuthentication = "0.4.0.127.0.7.2.2.3."
	oidPACE               = "0.4.0.127.0.7.2.2.4."
	oidCAM                = oidPACE + "6."
	oidCardSecurity       = "0.4.0.127.0.7.3.2.1"

	maxSecurityInfos = 64 // real chips have fewer than ten
)

// SecurityInfos says which protocols a chip offers, and with which keys.
type SecurityInfos struct {
	PACE    []PACEInfo
	Ciphers []ChipCipher
	Keys    []ChipKey
}

// PACEInfo is one variant of PACE.
type PACEInfo struct {
	Protocol   string // the identifier of the mapping and the cipher
	Version    int
	Parameters int // the number of the curve or group, or -1
}

// IsCAM reports whether the variant also proves the chip.
func (p PACEInfo) IsCAM() bool { return strings.HasPrefix(p.Protocol, oidCAM) }

// ChipCipher is one variant of chip authentication.
type ChipCipher struct {
	Protocol string
	KeyID    *big.Int // may be nil
}

// ChipKey is a public key for chip authentication or PACE-CAM.
type ChipKey struct {
	Protocol string   // OIDKeyECDH, or another for classic Diffie-Hellman
	Info     []byte   // the SubjectPublicKeyInfo
	ID       *big.Int // may be nil
}

// ParseSecurityInfos reads DG14, EF.CardAccess or EF.CardSecurity. It checks no signature, and skips other protocols.
func ParseSecurityInfos(file []byte) (SecurityInfos, error) {
	e := newReader(file)
	switch {
	case e.at(groupTags[14-1]):
		e = e.next()
	case e.at(tagSequence):
		s, err := parseCardSecurity(file)
		if err != nil {
			return SecurityInfos{}, err
		}
		e = newReader(s.content)
	}
	var infos SecurityInfos
	for list, n := e.read(tagSet), 0; list.more(); n++ {
		if n == maxSecurityInfos {
			e.fail("it describes more than %d protocols", maxSecurityInfos)
		}
		infos.add(list.read(tagSequence))
	}
	if *e.err != nil {
		return SecurityInfos{}, *e.err
	}
	return infos, nil
}

func (s *SecurityInfos) add(info *element) {
	keyID := func() *big.Int {
		if !info.at(tagInteger) {
			return nil
		}
		return info.unsigned()
	}
	// Domain parameters have identifiers with the same prefixes, but a sequence in place of the version.
	switch oid := info.oid(); {
	case strings.HasPrefix(oid, oidChipKey):
		s.Keys = append(s.Keys, ChipKey{Protocol: oid, Info: info.read(tagSequence).raw, ID: keyID()})
	case strings.HasPrefix(oid, oidChipAuthentication) && info.at(tagInteger):
		info.small()
		s.Ciphers = append(s.Ciphers, ChipCipher{Protocol: oid, KeyID: keyID()})
	case strings.HasPrefix(oid, oidPACE) && info.at(tagInteger):
		p := PACEInfo{Protocol: oid, Version: info.small(), Parameters: -1}
		if info.more() {
			p.Parameters = info.small()
		}
		s.PACE = append(s.PACE, p)
	}
}

func (s SecurityInfos) offersCAM() bool { return slices.ContainsFunc(s.PACE, PACEInfo.IsCAM) }

func parseCardSecurity(b []byte) (*signedData, error) {
	file := newReader(b)
	s := file.signedData()
	file.endOfFile()
	if s.contentType != oidCardSecurity {
		file.fail("its content has type %s", s.contentType)
	}
	return s, *file.err
}
