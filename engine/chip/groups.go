package chip

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// groupTags holds the tags of DG1 to DG16 (Doc 9303-10, section 4.6).
const groupTags = "\x61\x75\x63\x76\x65\x66\x67\x68\x69\x6a\x6b\x6c\x6d\x6e\x6f\x70"

func groupName(n int) string { return "DG" + strconv.Itoa(n) }

func openGroup(n int, b []byte) *element { return newReader(b).read(int(groupTags[n-1])) }

// parseMRZ returns the lines of DG1.
func parseMRZ(b []byte) ([]string, error) {
	e := openGroup(1, b).find(0x5f1f)
	width := map[int]int{90: 30, 72: 36, 88: 44}[len(e.rest)]
	if width == 0 {
		e.fail("the MRZ has %d characters", len(e.rest))
	} else if strings.Trim(string(e.rest), "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789<") != "" {
		e.fail("the MRZ has a character other than A to Z, 0 to 9 and <")
	}
	if *e.err != nil {
		return nil, fmt.Errorf("DG1: %w", *e.err)
	}
	var lines []string
	for line := range slices.Chunk(e.rest, width) {
		lines = append(lines, string(line))
	}
	return lines, nil
}

// parsePortrait returns the first picture of DG2.
func parsePortrait(b []byte) ([]byte, error) {
	const iso19794, iso39794 = 0x5f2e, 0x7f2e
	e := openGroup(2, b).find(0x7f61).find(0x7f60).find(iso19794, iso39794)
	var picture []byte
	switch {
	case bytes.HasPrefix(e.rest, []byte("FIR\x00")) || bytes.HasPrefix(e.rest, []byte("IIR\x00")):
		return nil, fmt.Errorf("DG2: %w", ErrBiometric)
	case e.tag == iso19794:
		picture = e.facialRecord()
	default:
		// The face data block holds representations, of which the first has a 2D image in its base choice.
		picture = e.find(0xa1).find(0x65).find(0xa1).find(tagSequence).find(0xa1).find(0xa0).find(0xa0).find(0x80).rest
	}
	if *e.err != nil {
		return nil, fmt.Errorf("DG2: %w", *e.err)
	}
	for _, magic := range []string{"\xff\xd8\xff", "\x00\x00\x00\x0cjP  ", "\xff\x4f\xff\x51"} {
		if bytes.HasPrefix(picture, []byte(magic)) {
			return picture, nil
		}
	}
	return nil, fmt.Errorf("DG2: %w", unsupported("the portrait is neither JPEG nor JPEG 2000"))
}

// facialRecord returns the first picture of a record in the format of ISO/IEC 19794-5:2005.
func (e *element) facialRecord() []byte {
	const recordHeader, facialInformation, featurePoint, imageInformation = 14, 20, 8, 12
	if len(e.rest) < recordHeader+facialInformation || !bytes.HasPrefix(e.rest, []byte("FAC\x00")) {
		e.fail("it holds no facial record")
		return nil
	}
	face := e.rest[recordHeader:]
	start := facialInformation + featurePoint*int(binary.BigEndian.Uint16(face[4:])) + imageInformation
	// The length is needed only where a second face follows. Otherwise the picture knows its own end.
	if end := int64(binary.BigEndian.Uint32(face)); binary.BigEndian.Uint16(e.rest[12:]) > 1 && end < int64(len(face)) {
		face = face[:end]
	}
	if start >= len(face) {
		e.fail("the facial record ends before its picture")
		return nil
	}
	return face[start:]
}

// parseFullName returns the holder's name from DG11, or "" if it is not there.
func parseFullName(b []byte) string {
	if name := openGroup(11, b).find(0x5f0e).rest; len(name) <= maxNameSize {
		return printable(name)
	}
	return ""
}

// Portrait returns the first picture of DG2 without any proof. It is for showing a chip that Verify has judged before.
func (f Files) Portrait() ([]byte, error) { return parsePortrait(f.Data[DG2]) }
