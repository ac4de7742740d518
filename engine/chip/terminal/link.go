package terminal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gmrtd/gmrtd/iso7816"

	"gatehouse/engine/chip/internal/secure"
)

const (
	// maxCommands is enough for the largest files in short pieces, and for every repetition of a protocol.
	maxCommands = 2000
	// maxAnswer bounds what the library is given to parse. Only READ BINARY and a signature need more.
	maxAnswer = 512

	shortAnswer = 256
	// protectionSize is the most that secure messaging adds: tag, length and indicator, padding, the status and the MAC.
	protectionSize = 5 + 16 + 4 + 10

	statusOK  = 0x9000
	statusEnd = 0x6282 // the file ends before the length that was asked for

	classProtected = 0x0c
	classChained   = 0x10
)

var (
	errSilent  = fmt.Errorf("%w: the chip does not answer", ErrInterrupted)
	errClosed  = fmt.Errorf("%w: the chip has ended the secure session", ErrInterrupted)
	errDamaged = fmt.Errorf("%w: one is damaged or forged", ErrRelay)
)

// refusal is a chip's error status.
type refusal struct {
	class, instruction byte
	status             uint16
}

func (r refusal) Error() string {
	return fmt.Sprintf("%v: it answers instruction %02X with status %04X", ErrUnsupported, r.instruction, r.status)
}

func (refusal) Unwrap() error { return ErrUnsupported }

func isRefusal(err error) bool { return errors.As(err, new(refusal)) }

func statusOf(answer []byte) uint16 { return binary.BigEndian.Uint16(answer[len(answer)-2:]) }

// exchange is the only way to the relay. With errSilent it returns the answers so far.
func (s *session) exchange(commands [][]byte, limit int) ([][]byte, error) {
	if s.commands += len(commands); s.commands > maxCommands {
		return nil, fmt.Errorf("%w: it needs more than %d commands", ErrUnsupported, maxCommands)
	}
	if err := s.ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	answers, err := s.relay.Exchange(s.ctx, commands)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	if len(answers) > len(commands) {
		return nil, fmt.Errorf("%w: there are more of them than commands", ErrRelay)
	}
	for _, answer := range answers {
		if len(answer) < 2 || len(answer) > limit {
			return nil, fmt.Errorf("%w: one has %d bytes", ErrRelay, len(answer))
		}
	}
	if len(answers) < len(commands) {
		return answers, errSilent
	}
	return answers, nil
}

// checkProtected insists on a status and a MAC. The library would take a bare 90 00 for a protected answer, even as the
// proof of chip authentication.
func checkProtected(answer []byte) error {
	if len(answer) == 2 && statusOf(answer) != statusOK {
		return errClosed
	}
	objects := secure.Objects(answer[:len(answer)-2])
	if !bytes.Equal(objects[secure.TagStatus], answer[len(answer)-2:]) || len(objects[secure.TagMAC]) != secure.MACSize {
		return errDamaged
	}
	for tag := range objects {
		if tag != secure.TagStatus && tag != secure.TagMAC && tag != secure.TagData && tag != secure.TagOddData {
			return errDamaged
		}
	}
	return nil
}

// command is an APDU before it is protected.
type command struct {
	instruction, p1, p2 byte
	data                []byte
	expected            int
}

func (c command) apdu() *iso7816.CApdu {
	return iso7816.NewCApdu(0, c.instruction, c.p1, c.p2, c.data, c.expected)
}

func (c command) isOdd() bool { return c.instruction%2 == 1 }

func (c command) refusedWith(status uint16) error {
	return refusal{instruction: c.instruction, status: status}
}

// send sends commands in one round trip, protected if the chip is open. With an error it returns the answers before it.
func (s *session) send(commands ...command) ([]*iso7816.RApdu, error) {
	codec, err := s.codec()
	if err != nil {
		return nil, err
	}
	encoded := make([][]byte, len(commands))
	limit := maxAnswer
	for i, c := range commands {
		if encoded[i], err = codec.encode(i, c); err != nil {
			return nil, errDamaged
		}
		limit = max(limit, c.expected+maxAnswer)
	}
	raw, silent := s.exchange(encoded, limit)
	var answers []*iso7816.RApdu
	for i, b := range raw {
		answer, err := codec.decode(i, commands[i], b)
		if err != nil {
			return answers, err
		}
		answers = append(answers, answer)
	}
	return answers, silent
}

// codec protects a batch. The library counts one command and one answer in turn, so its counter is set for each message.
type codec struct {
	library *iso7816.SecureMessaging // nil before the chip is open
	start   secure.Channel
}

func (s *session) codec() (codec, error) {
	if s.nfc == nil || s.nfc.SM == nil {
		return codec{}, nil
	}
	start, err := secure.Of(s.nfc.SM)
	return codec{library: s.nfc.SM, start: start}, err
}

func (k codec) encode(i int, c command) ([]byte, error) {
	if k.library == nil {
		return c.apdu().Encode(), nil
	}
	if c.isOdd() {
		header := []byte{classProtected, c.instruction, c.p1, c.p2}
		body, err := k.start.After(2*i+1).Seal(header, true, c.data, secure.Object(secure.TagLength, c.apdu().EncodeLe()))
		expected := shortAnswer
		if c.apdu().IsExtended() {
			expected = 1 << 16
		}
		return iso7816.NewCApdu(classProtected, c.instruction, c.p1, c.p2, body, expected).Encode(), err
	}
	k.library.SetSSC(k.start.After(2 * i).Counter())
	protected, err := k.library.Encode(c.apdu())
	if err != nil {
		return nil, err
	}
	return protected.Encode(), nil
}

func (k codec) decode(i int, c command, answer []byte) (*iso7816.RApdu, error) {
	if k.library == nil {
		return iso7816.ParseRApdu(answer)
	}
	if err := checkProtected(answer); err != nil {
		return nil, err
	}
	if c.isOdd() {
		next := k.start.After(2*i + 2)
		k.library.SetSSC(next.Counter())
		data, _, err := next.Open(nil, answer[:len(answer)-2])
		if err != nil {
			return nil, errDamaged
		}
		return iso7816.NewRApdu(statusOf(answer), data), nil
	}
	k.library.SetSSC(k.start.After(2*i + 1).Counter())
	plain, err := k.library.Decode(answer)
	if err != nil {
		return nil, errDamaged
	}
	return plain, nil
}
