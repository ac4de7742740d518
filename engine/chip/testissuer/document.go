package testissuer

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"image/jpeg"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/chip"
)

// Document is what goes on a chip.
type Document struct {
	MRZ      []string
	Portrait []byte // JPEG or JPEG 2000
	FullName string // for DG11, which is left out without it
	Passive  bool   // leaves out the key for active authentication

	// These add to DG14. All use P-256 and AES-128, and the key that ChipKey returns.
	PACE, CAM, ChipAuthentication bool

	Groups map[int][]byte // further data groups, which replace those that follow from the other fields

	ISO39794    bool      // encodes DG2 by ISO/IEC 39794-5 instead of 19794-5
	SigningTime time.Time // left out if zero
	SignedBy    Role      // the default is DocumentSigner
	Links       []*chip.Certificate
}

// Issue returns the files of a chip.
func (i *Issuer) Issue(d Document) (chip.Files, error) {
	groups := map[int][]byte{1: tlv(0x61, tlv(0x5f1f, []byte(strings.Join(d.MRZ, "")))), 2: faceGroup(d)}
	if d.FullName != "" {
		groups[11] = tlv(0x6b, tlv(0x5c, []byte{0x5f, 0x0e}), tlv(0x5f0e, []byte(d.FullName)))
	}
	infos := i.securityInfos(d, groups[1])
	if !d.Passive {
		k := i.key(string(groups[1]))
		groups[15] = tlv(0x6f, k.public)
		if k.curve != nil {
			infos = append(infos, sequence(oid("2.23.136.1.1.5"), small(1), oid("0.4.0.127.0.7.1.1.4.1."+idsOf(k.hash).plain)))
		}
	}
	if infos != nil {
		groups[14] = tlv(0x6e, set(infos...))
	}
	maps.Copy(groups, d.Groups)
	f := chip.Files{Data: map[string][]byte{}}
	var hashes [][]byte
	for n := 1; n <= 16; n++ {
		if b := groups[n]; b != nil {
			f.Data[fmt.Sprint("DG", n)] = b
			hashes = append(hashes, sequence(small(n), octets(i.root.digest(b))))
		}
	}
	versions := sequence(tlv(0x13, []byte("0108")), tlv(0x13, []byte("040000")))
	object := sequence(small(1), i.root.hashAlgorithm(), sequence(hashes...), versions)
	f.Data[chip.SOD] = tlv(0x77, i.Sign(cmp.Or(d.SignedBy, DocumentSigner), "2.23.136.1.1.1", object, d.SigningTime, d.Links...))
	if err := f.Check(); err != nil {
		return chip.Files{}, fmt.Errorf("write a chip: %w", err)
	}
	return f, nil
}

// Answer returns the response of a chip of this issuer to a nonce. The chip's key follows from its DG1.
func (i *Issuer) Answer(f chip.Files, nonce []byte) ([]byte, error) {
	if len(nonce) != chip.NonceSize {
		return nil, fmt.Errorf("the nonce has %d bytes instead of %d", len(nonce), chip.NonceSize)
	}
	k := i.key(string(f.Data[chip.DG1]))
	if !bytes.Equal(f.Data[chip.DG15], tlv(0x6f, k.public)) {
		return nil, fmt.Errorf("%w: the chip has no DG15 of this test issuer", chip.ErrUnsupported)
	}
	return k.answer(nonce), nil
}

// faceGroup returns DG2.
func faceGroup(d Document) []byte {
	var isJPEG2000 byte
	size, err := jpeg.DecodeConfig(bytes.NewReader(d.Portrait))
	if err != nil {
		isJPEG2000 = 1
	}
	var format byte
	var block []byte
	if d.ISO39794 {
		image := tlv(0xa0, tlv(0x80, d.Portrait), tlv(0xa1, tlv(0xa0, tlv(0x80, []byte{2 + isJPEG2000}))))
		version := tlv(0xa0, tlv(0x80, []byte{3}), tlv(0x81, binary.BigEndian.AppendUint16(nil, 2019)))
		format, block = 0x2a, tlv(0x7f2e, tlv(0xa1, tlv(0x65, version, tlv(0xa1, sequence(tlv(0x80, []byte{0}), tlv(0xa1, tlv(0xa0, image)))))))
	} else {
		head := make([]byte, 46) // the record's header, the facial information and the image information
		copy(head, "FAC\x00010\x00")
		binary.BigEndian.PutUint32(head[8:], uint32(len(head)+len(d.Portrait)))
		head[13] = 1 // one face
		binary.BigEndian.PutUint32(head[14:], uint32(len(head)-14+len(d.Portrait)))
		head[34], head[35] = 1, isJPEG2000 // full frontal
		binary.BigEndian.PutUint16(head[36:], uint16(size.Width))
		binary.BigEndian.PutUint16(head[38:], uint16(size.Height))
		format, block = 0x08, tlv(0x5f2e, slices.Concat(head, d.Portrait))
	}
	header := tlv(0xa1, tlv(0x87, []byte{1, 1}), tlv(0x88, []byte{0, format}))
	return tlv(0x75, tlv(0x7f61, small(1), tlv(0x7f60, header, block)))
}
