// Package simulated is a chip in software that holds a specimen's files, for the demo and for quick tests.
//
// It shares its primitives with package terminal, so it says little about real chips; package chiptest is the independent one.
package simulated

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/password"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/internal/secure"
	"gatehouse/engine/chip/testissuer"
)

// These are status words of ISO 7816-4.
const (
	statusOK          = 0x9000
	statusWrongKey    = 0x6300
	statusWrongLength = 0x6700
	statusLocked      = 0x6982
	statusWrongMAC    = 0x6988
	statusWrongData   = 0x6a80
	statusNoFile      = 0x6a82
	statusWrongOffset = 0x6b00
	statusUnknown     = 0x6d00
)

const (
	idCardAccess = 0x011c
	idSigned     = 0x011d // EF.CardSecurity in the master file, and EF.SOD in the application
)

// Options says what the files do not.
type Options struct {
	Issuer *testissuer.Issuer // who wrote the files, and so knows the chip's keys; the default is the specimens' issuer
	Clone  bool               // gives the chip other private keys than its files name
	CAN    string             // the card access number, with which the chip offers PACE even if DG14 does not say so
}

// Chip answers one reader at a time. It has BAC, and whatever testissuer.Document has put into its files.
type Chip struct {
	master, application map[uint16][]byte
	passwords           map[byte]*password.Password // by their reference in PACE
	sign                func(nonce []byte) ([]byte, error)
	key                 []byte

	directory     map[uint16][]byte
	selected      []byte
	channel, next *secure.Channel // the keys of the session, and those that follow the present answer
	challenge     []byte
	pace          *paceRun
}

// New returns a chip with the files of a test issuer.
func New(f chip.Files, o Options) (*Chip, error) {
	if err := f.Check(); err != nil {
		return nil, err
	}
	if o.Issuer == nil {
		var err error
		if o.Issuer, err = testissuer.New(testissuer.Options{}); err != nil {
			return nil, err
		}
	}
	mrz, err := passwordOf(f.Data[chip.DG1])
	if err != nil {
		return nil, err
	}
	c := &Chip{
		master:      map[uint16][]byte{},
		application: map[uint16][]byte{idSigned: f.Data[chip.SOD]},
		passwords:   map[byte]*password.Password{1: mrz},
		key:         o.Issuer.ChipKey(f),
	}
	c.directory = c.master
	for n := range uint16(16) {
		c.application[0x0101+n] = f.Data[fmt.Sprint("DG", n+1)]
	}
	if o.CAN != "" {
		c.passwords[2] = password.NewPasswordCan(o.CAN)
		c.master[idCardAccess] = testissuer.CardAccess(false)
	}
	if infos, err := chip.ParseSecurityInfos(f.Data[chip.DG14]); err == nil && len(infos.PACE) > 0 {
		c.master[idCardAccess] = testissuer.CardAccess(slices.ContainsFunc(infos.PACE, chip.PACEInfo.IsCAM))
		c.master[idSigned] = o.Issuer.CardSecurity(f)
	}
	c.sign = func(nonce []byte) ([]byte, error) { return o.Issuer.Answer(f, nonce) }
	if o.Clone {
		c.key[len(c.key)-1] ^= 1
		c.sign = func(nonce []byte) ([]byte, error) { return o.Issuer.Answer(f, append([]byte{^nonce[0]}, nonce[1:]...)) }
	}
	return c, nil
}

// passwordOf takes the three fields from DG1, whose MRZ has been checked for its length.
func passwordOf(dg1 []byte) (*password.Password, error) {
	switch mrz := string(secure.Objects(secure.Objects(dg1)[0x61])[0x5f1f]); len(mrz) {
	case 88, 72:
		line := mrz[len(mrz)/2:]
		return password.NewPasswordMrzi(line[:9], line[13:19], line[21:27])
	case 90:
		number := mrz[5:14]
		if rest, _, _ := bytes.Cut([]byte(mrz[15:30]), []byte("<")); mrz[14] == '<' && len(rest) > 0 {
			number += string(rest[:len(rest)-1])
		}
		return password.NewPasswordMrzi(number, mrz[30:36], mrz[38:44])
	}
	return nil, errors.New("DG1 holds no MRZ")
}

// Exchange makes the chip a terminal.Relay.
func (c *Chip) Exchange(_ context.Context, commands [][]byte) ([][]byte, error) {
	answers := make([][]byte, len(commands))
	for i, command := range commands {
		answers[i] = c.Transmit(command)
	}
	return answers, nil
}

// Transmit returns the answer to one command, with its status word.
func (c *Chip) Transmit(command []byte) []byte {
	data, expected, ok := parseBody(command)
	var answer []byte
	status := uint16(statusWrongLength)
	switch {
	case !ok:
		c.channel = nil
	case command[0]&0x0c == 0:
		c.channel = nil
		answer, status = c.execute(command[:4], data, expected)
	default:
		answer, status = c.executeProtected(command[:4], data)
	}
	if c.next != nil {
		c.channel = c.next
		c.next = nil
	}
	return binary.BigEndian.AppendUint16(bytes.Clone(answer), status)
}

// parseBody returns the data of a short or extended command, and the length of the answer that it expects.
func parseBody(command []byte) (data []byte, expected int, ok bool) {
	if len(command) < 4 {
		return nil, 0, false
	}
	body, width := command[4:], 1
	if len(body) >= 3 && body[0] == 0 {
		body = body[1:]
		width = 2
	}
	if len(body) > width {
		end := width + number(body[:width])
		if end > len(body) {
			return nil, 0, false
		}
		data = body[width:end]
		body = body[end:]
	}
	return data, expectedLength(body), len(body) == 0 || len(body) == width
}

// number reads up to three bytes, and gives a larger number than any offset for more.
func number(b []byte) int {
	if len(b) > 3 {
		return 1 << 24
	}
	return int(new(big.Int).SetBytes(b).Int64())
}

func expectedLength(b []byte) int {
	if n := number(b); n > 0 || len(b) == 0 {
		return n
	}
	return 1 << (8 * len(b))
}

func (c *Chip) executeProtected(header, message []byte) ([]byte, uint16) {
	if c.channel == nil {
		return nil, statusWrongMAC
	}
	data, objects, err := c.channel.After(1).Open(header, message)
	if err != nil {
		c.channel = nil
		return nil, statusWrongMAC
	}
	answer, status := c.execute(header, data, expectedLength(objects[secure.TagLength]))
	*c.channel = c.channel.After(2)
	sealed, err := c.channel.Seal(nil, header[1]%2 == 1, answer, secure.Object(secure.TagStatus, binary.BigEndian.AppendUint16(nil, status)))
	if err != nil {
		return nil, statusWrongMAC
	}
	return sealed, status
}

func (c *Chip) execute(header, data []byte, expected int) ([]byte, uint16) {
	switch header[1] {
	case iso7816.INS_SELECT:
		return nil, c.choose(header[2], data)
	case iso7816.INS_READ_BINARY:
		return c.read(number(header[2:]), expected)
	case iso7816.INS_READ_BINARY + 1:
		content, status := c.read(number(secure.Objects(data)[0x54]), expected)
		for len(content) > 0 && len(secure.Object(0x53, content)) > expected {
			content = content[:len(content)-1]
		}
		return secure.Object(0x53, content), status
	case iso7816.INS_GET_CHALLENGE:
		return c.newChallenge()
	case iso7816.INS_EXTERNAL_AUTHENTICATE:
		return c.finishBAC(data)
	case iso7816.INS_MANAGE_SE:
		return nil, c.prepare(header[2], secure.Objects(data))
	case iso7816.INS_GENERAL_AUTHENTICATE:
		return c.authenticate(secure.Objects(secure.Objects(data)[tagDynamic]))
	case iso7816.INS_INTERNAL_AUTHENTICATE:
		if c.channel == nil || len(data) != chip.NonceSize {
			return nil, statusLocked
		}
		if signature, err := c.sign(data); err == nil {
			return signature, statusOK
		}
	}
	return nil, statusUnknown
}

func (c *Chip) choose(how byte, name []byte) uint16 {
	c.selected = nil
	switch {
	case how == 0:
		c.directory = c.master
	case how == 4 && string(name) == "\xa0\x00\x00\x02\x47\x10\x01":
		c.directory = c.application
	case how == 2 && len(name) == 2 && c.directory[uint16(number(name))] != nil:
		c.selected = c.directory[uint16(number(name))]
	default:
		return statusNoFile
	}
	return statusOK
}

func (c *Chip) read(offset, length int) ([]byte, uint16) {
	switch {
	case c.selected == nil, c.channel == nil && !bytes.Equal(c.selected, c.master[idCardAccess]):
		return nil, statusLocked
	case offset >= len(c.selected):
		return nil, statusWrongOffset
	}
	return c.selected[offset:min(offset+length, len(c.selected))], statusOK
}
