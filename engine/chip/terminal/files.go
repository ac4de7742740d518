package terminal

import (
	"bytes"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/tlv"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/internal/secure"
)

// The identifiers are from Doc 9303-10, sections 3.11 and 4.6. EF.CardSecurity is in the master file, and EF.SOD in the application.
const (
	idCardAccess   = 0x011c
	idCardSecurity = 0x011d
	idSOD          = 0x011d
	idGroups       = 0x0100
)

const (
	maxPortraitFile = 128 << 10 // about all the memory of a large chip
	maxSmallFile    = 32 << 10

	headerSize = 5      // a tag, and a length of up to three bytes
	maxOffset  = 0x7fff // of READ BINARY with the even instruction

	// A chip that refuses one size of piece is asked for the next.
	longPiece  = 4096
	shortPiece = 223 // the most whose protected answer has 256 bytes under AES
	leastPiece = 128

	// A batch takes a chip about two seconds, so that progress shows and a relay's time limit holds.
	batchCommands = 64
	batchBytes    = 16 << 10
)

// file is a file while it is read.
type file struct {
	name     string
	id       uint16
	limit    int
	optional bool

	size int
	data []byte
}

func selectMaster() command {
	return command{instruction: iso7816.INS_SELECT, p2: 0x0c, data: []byte{0x3f, 0x00}}
}

func selectFile(id uint16) command {
	return command{instruction: iso7816.INS_SELECT, p1: 0x02, p2: 0x0c, data: []byte{byte(id >> 8), byte(id)}}
}

func (s *session) readSOD() ([]byte, error) {
	sod := &file{name: "EF.SOD", id: idSOD, limit: maxSmallFile}
	err := s.fetch(sod)
	return sod.data, err
}

// readDocument reads EF.SOD, and those of its groups that chip.Verify uses. A chip that withholds DG14 or DG15 is not read.
func (s *session) readDocument() (chip.Files, error) {
	var f chip.Files
	sod, err := s.readSOD()
	if err != nil {
		return f, err
	}
	listed, err := chip.ListedGroups(sod)
	if err != nil {
		return f, fmt.Errorf("%w: EF.SOD is damaged or has an unknown format", ErrUnsupported)
	}
	groups := slices.DeleteFunc([]*file{
		{name: chip.DG14, id: idGroups + 14, limit: maxSmallFile},
		{name: chip.DG15, id: idGroups + 15, limit: maxSmallFile},
		{name: chip.DG1, id: idGroups + 1, limit: maxSmallFile},
		{name: chip.DG11, id: idGroups + 11, limit: maxSmallFile, optional: true},
		{name: chip.DG2, id: idGroups + 2, limit: maxPortraitFile},
	}, func(g *file) bool { return !slices.Contains(listed, g.name) })
	if len(groups) == 0 {
		return f, fmt.Errorf("%w: EF.SOD lists neither the MRZ nor a portrait", ErrUnsupported)
	}
	if err := s.fetch(groups...); err != nil {
		return f, err
	}
	// Check refuses a file that has the tag of another.
	f.Data = map[string][]byte{chip.SOD: sod}
	for _, g := range groups {
		if g.data != nil {
			f.Data[g.name] = g.data
		}
	}
	return f, nil
}

// fetch reads files: their lengths in one round trip, because chips differ in what they answer beyond the end, and then the rest.
func (s *session) fetch(files ...*file) error {
	var commands []command
	for _, f := range files {
		commands = append(commands, selectFile(f.id), piece{file: f, length: headerSize}.command())
	}
	answers, err := s.send(commands...)
	if err != nil {
		return err
	}
	for i, f := range files {
		if err := f.begin(answers[2*i], answers[2*i+1]); err != nil && !f.optional {
			return err
		}
	}
	for plan := s.plan(files); len(plan) > 0; plan = s.plan(files) {
		if err := s.fetchPieces(plan); err != nil {
			return err
		}
		if last := files[len(files)-1]; last.name == chip.DG2 { // It comes last, and dwarfs the others.
			s.report(percentOpen + (percentRead-percentOpen)*len(last.data)/last.size)
		}
	}
	return nil
}

func hasData(answer *iso7816.RApdu) bool {
	return len(answer.Data) > 0 && (answer.Status == statusOK || answer.Status == statusEnd)
}

func (f *file) begin(selected, header *iso7816.RApdu) error {
	if !selected.IsSuccess() || !hasData(header) {
		return fmt.Errorf("%w: it withholds %s (status %04X, %04X)", ErrUnsupported, f.name, selected.Status, header.Status)
	}
	rest := bytes.NewBuffer(header.Data)
	_, length, err := tlv.GetTagAndLength(rest)
	if err != nil || length < 0 || int64(length) > int64(f.limit) {
		return fmt.Errorf("%w: %s has no length, or more than %d bytes", ErrUnsupported, f.name, f.limit)
	}
	f.size = len(header.Data) - rest.Len() + int(length)
	f.take(0, header.Data)
	return nil
}

// take adds bytes from an offset, unless some before them are missing.
func (f *file) take(offset int, b []byte) {
	if have, end := len(f.data), min(offset+len(b), f.size); offset <= have && have < end {
		f.data = append(f.data, b[have-offset:end-offset]...)
	}
}

// piece is a part of a file. One without a length stands for selecting the file.
type piece struct {
	file           *file
	offset, length int
}

// Beyond maxOffset, the offset and the data travel in data objects (Doc 9303-10, section 3.6.3).
const (
	tagOffset       = 0x54
	tagContent      = 0x53
	contentOverhead = 4
)

func (p piece) command() command {
	switch {
	case p.length == 0:
		return selectFile(p.file.id)
	case p.offset <= maxOffset:
		return command{instruction: iso7816.INS_READ_BINARY, p1: byte(p.offset >> 8), p2: byte(p.offset), expected: p.length}
	}
	offset := secure.Object(tagOffset, big.NewInt(int64(p.offset)).Bytes())
	return command{instruction: iso7816.INS_READ_BINARY + 1, data: offset, expected: 1 + len(tlv.TlvLength(p.length).Encode()) + p.length}
}

// plan returns the next batch.
func (s *session) plan(files []*file) []piece {
	var plan []piece
	total := 0
	for _, f := range files {
		for offset := len(f.data); offset < f.size && len(plan) < batchCommands-1 && total < batchBytes; {
			if offset == len(f.data) {
				plan = append(plan, piece{file: f})
			}
			length := s.piece
			if offset > maxOffset {
				length = max(1, length-contentOverhead)
			}
			length = min(length, f.size-offset)
			plan = append(plan, piece{file: f, offset: offset, length: length})
			// A chip may cut a long piece short or end the session over it, which would waste the rest of the batch.
			if length > max(s.longest, shortPiece) {
				return plan
			}
			offset += length
			total += length
		}
	}
	return plan
}

// fetchPieces runs a batch. It either adds to a file or makes the pieces smaller, if it returns no error.
func (s *session) fetchPieces(plan []piece) error {
	var commands []command
	for _, p := range plan {
		commands = append(commands, p.command())
	}
	answers, err := s.send(commands...)
	if errors.Is(err, errClosed) || errors.Is(err, errSilent) {
		// That is how some chips and readers refuse an extended length. A lifted card fails again at once.
		if asked := commands[len(answers)].expected; asked > max(s.longest+contentOverhead, shortPiece) {
			s.piece = shortPiece
			return s.open()
		}
	}
	if err != nil {
		return err
	}
	for i, p := range plan {
		answer, asked := answers[i], commands[i].expected
		data := answer.Data
		if commands[i].isOdd() {
			data = secure.Objects(data)[tagContent]
		}
		switch {
		case p.length == 0 && answer.IsSuccess():
		case p.length > 0 && hasData(answer) && len(data) > 0:
			p.file.take(p.offset, data)
			s.longest = max(s.longest, len(data))
			if len(data) < p.length {
				s.piece = min(s.piece, len(answer.Data))
			}
		case asked > shortPiece:
			s.piece = shortPiece
			return nil
		case asked > leastPiece:
			s.piece = leastPiece
			return nil
		default:
			return commands[i].refusedWith(answer.Status)
		}
	}
	return nil
}
