package main

import (
	"bytes"
	"context"

	"gatehouse/appliance/client/relay"
)

// Class bytes and instructions (ISO 7816-4, 5.4.1 and 11).
const (
	classPlain     = 0x00
	classProtected = 0x0c // by secure messaging
	classChained   = 0x10

	manageEnvironment    = 0x22
	externalAuthenticate = 0x82
	getChallenge         = 0x84
	generalAuthenticate  = 0x86
	internalAuthenticate = 0x88
	selectFile           = 0xa4
	readBinary           = 0xb0
	readBinaryOdd        = 0xb1
)

// What a passport is asked for before it is opened (ICAO 9303, parts 10 and 11).
const (
	passportApplication = "\xa0\x00\x00\x02\x47\x10\x01"
	masterFile          = "\x3f\x00"
	cardAccessFile      = "\x01\x1c"
	cardAccessShortID   = 0x80 | 0x1c
	paceProtocols       = "\x04\x00\x7f\x00\x07\x02\x02\x04" // the beginning of their object identifiers

	selectByName = 0x04
	statusOK     = "\x90\x00"
	// statusRefused is "security status not satisfied".
	statusRefused = "\x69\x82"
)

// access says what a card has shown of itself.
type access int

const (
	unknownCard   access = iota
	atCardAccess         // EF.CardAccess is selected, which is public
	inApplication        // it has a passport's application
	inPACE               // it has agreed to PACE with an MRZ or a card access number
	opened               // it has accepted what is printed on it
)

// passportOnly is a card that gets only the commands that reading a passport needs, and those only once it has behaved like one.
// So a node cannot select a payment application, try a PIN, write, or have another card sign a challenge.
type passportOnly struct {
	relay.Card
	access access
}

// Reset implements relay.Card.
func (p *passportOnly) Reset(ctx context.Context) error {
	p.access = unknownCard
	return p.Card.Reset(ctx)
}

// Transmit implements relay.Card. It answers in the card's place if it refuses a command, because a node sends several at once, and
// must still learn from the earlier answers that this is no passport.
func (p *passportOnly) Transmit(ctx context.Context, apdu []byte) ([]byte, error) {
	c, isWellFormed := parseCommand(apdu)
	if !isWellFormed {
		return []byte(statusRefused), nil
	}
	next, isNeeded := p.access.after(c)
	if !isNeeded {
		return []byte(statusRefused), nil
	}

	answer, err := p.Card.Transmit(ctx, apdu)
	if bytes.HasSuffix(answer, []byte(statusOK)) {
		p.access = next
	}
	return answer, err
}

// after reports whether a passport needs a command now, and returns what the card will have shown if it succeeds.
func (a access) after(c command) (next access, isNeeded bool) {
	if c.class&^classChained == classProtected {
		return a, a == opened && c.isForOpenPassport()
	}
	if c.class == classChained {
		return a, a == inPACE && c.instruction == generalAuthenticate
	}
	if c.class != classPlain {
		return a, false
	}

	switch c.instruction {
	case selectFile:
		return a.afterSelect(c)
	case readBinary, readBinaryOdd:
		if a == inApplication { // the first passports have no access control
			return a, true
		}
		isAtOffset := c.p1 < 0x80 && a == atCardAccess
		return atCardAccess, c.instruction == readBinary && (c.p1 == cardAccessShortID || isAtOffset)
	case getChallenge:
		return a, a == inApplication
	case externalAuthenticate:
		return opened, a == inApplication && c.p1 == 0 && c.p2 == 0
	case manageEnvironment:
		return inPACE, c.p1 == 0xc1 && c.p2 == 0xa4 && isPACEWithPrint(c.data)
	case generalAuthenticate: // the last of the chain
		return opened, a == inPACE
	}
	return a, false
}

func (a access) afterSelect(c command) (next access, isNeeded bool) {
	const byID, elementary = 0x00, 0x02
	file := string(c.data)
	switch {
	case c.p1 == selectByName:
		return inApplication, file == passportApplication
	case c.p1 == byID && (file == masterFile || file == ""):
		return unknownCard, true
	case c.p1 == elementary && a == inApplication:
		return a, true
	}
	return atCardAccess, (c.p1 == byID || c.p1 == elementary) && file == cardAccessFile
}

// isPACEWithPrint reports whether the data of MSE:Set AT ask for PACE with the MRZ or the card access number, and for nothing else.
// The other passwords are an identity card's PIN and PUK, which wrong tries would block.
func isPACEWithPrint(data []byte) bool {
	const protocol, password, parameters = 0x80, 0x83, 0x84
	objects := map[byte][]byte{}
	for len(data) > 0 {
		if len(data) < 2 || data[1] >= 0x80 || len(data) < 2+int(data[1]) || objects[data[0]] != nil {
			return false
		}
		objects[data[0]] = data[2 : 2+data[1]]
		data = data[2+data[1]:]
	}

	delete(objects, parameters)
	isPrinted := string(objects[password]) == "\x01" || string(objects[password]) == "\x02"
	return len(objects) == 2 && isPrinted && bytes.HasPrefix(objects[protocol], []byte(paceProtocols))
}

// command is a command APDU, without the length of the answer that it expects.
type command struct {
	class, instruction, p1, p2 byte
	data                       []byte
}

// isForOpenPassport judges a protected command, whose data are encrypted, by its header: it reads, or authenticates the chip.
func (c command) isForOpenPassport() bool {
	switch c.instruction {
	case selectFile, readBinary, readBinaryOdd, generalAuthenticate:
		return true
	case internalAuthenticate:
		return c.p1 == 0 && c.p2 == 0
	case manageEnvironment: // Set AT or Set KAT of chip authentication, and not PACE with another password
		return c.p1 == 0x41 && (c.p2 == 0xa4 || c.p2 == 0xa6)
	}
	return false
}

// parseCommand reads a command with short or extended lengths (ISO 7816-4, 5.1).
func parseCommand(apdu []byte) (c command, isWellFormed bool) {
	const header = 4
	if len(apdu) < header {
		return c, false
	}
	c = command{class: apdu[0], instruction: apdu[1], p1: apdu[2], p2: apdu[3]}
	body := apdu[header:]
	if len(body) <= 1 || (len(body) == 3 && body[0] == 0) {
		return c, true
	}

	length := int(body[0])
	lengthSize := 1
	expectedSize := 1
	if body[0] == 0 && len(body) > 3 {
		length = int(body[1])<<8 | int(body[2])
		lengthSize = 3
		expectedSize = 2
	}
	rest := len(body) - lengthSize - length
	if length == 0 || (rest != 0 && rest != expectedSize) {
		return c, false
	}
	c.data = body[lengthSize : lengthSize+length]
	return c, true
}
