package testissuer

import (
	"crypto"
	"time"

	"gatehouse/engine/chip"
)

const paceP256 = 12 // the number of the curve in Doc 9303-11, section 9.5.1

func (i *Issuer) securityInfos(d Document, dg1 []byte) [][]byte {
	var infos [][]byte
	if d.PACE || d.CAM {
		infos = append(infos, paceInfo(false))
	}
	if d.CAM {
		infos = append(infos, paceInfo(true))
	}
	if d.ChipAuthentication {
		infos = append(infos, sequence(oid("0.4.0.127.0.7.2.2.3.2.2"), small(1)), sequence(oid(chip.OIDKeyECDH), i.chipKey(dg1).public))
	}
	return infos
}

func paceInfo(cam bool) []byte {
	if cam {
		return sequence(oid("0.4.0.127.0.7.2.2.4.6.2"), small(2), small(paceP256))
	}
	return sequence(oid("0.4.0.127.0.7.2.2.4.2.2"), small(2), small(paceP256))
}

func (i *Issuer) chipKey(dg1 []byte) *key {
	return newKey(P256, crypto.SHA256, "key agreement/"+string(i.root.public)+string(dg1))
}

// ChipKey returns the private key on P-256 for chip authentication and PACE-CAM. It follows from DG1.
func (i *Issuer) ChipKey(f chip.Files) []byte { return i.chipKey(f.Data[chip.DG1]).d.Bytes() }

// CardAccess returns the EF.CardAccess of a chip with Document.PACE or Document.CAM.
func CardAccess(cam bool) []byte {
	if cam {
		return set(paceInfo(false), paceInfo(true))
	}
	return set(paceInfo(false))
}

// CardSecurity returns the EF.CardSecurity of a chip with Document.CAM.
func (i *Issuer) CardSecurity(f chip.Files) []byte {
	key := sequence(oid(chip.OIDKeyECDH), i.chipKey(f.Data[chip.DG1]).public, small(paceP256))
	return i.Sign(DocumentSigner, "0.4.0.127.0.7.3.2.1", set(paceInfo(false), paceInfo(true), key), time.Time{})
}
