package terminal

import (
	"bytes"
	"errors"

	"github.com/gmrtd/gmrtd/iso7816"

	"gatehouse/engine/chip/internal/secure"
)

// These are the tags in GENERAL AUTHENTICATE (Doc 9303-11, section 4.4.4.2).
const (
	tagDynamic = 0x7c
	tagNonce   = 0x80
)

const minNonceSize = 8 // one block of 3DES

// transceiver is the library's way to the chip during one protocol. It withholds an answer that the library must not see.
type transceiver struct {
	session *session
	// parameters is added to the command that starts PACE. The library never says which of several curves it means.
	parameters []byte
	err        error // why the protocol ends, if the last answer does end it
}

func (t *transceiver) Transceive(class, instruction, p1, p2 int, data []byte, expected int, encoded []byte) []byte {
	if instruction == int(iso7816.INS_MANAGE_SE) && t.parameters != nil {
		encoded = iso7816.NewCApdu(byte(class), byte(instruction), byte(p1), byte(p2), append(bytes.Clone(data), t.parameters...), expected).Encode()
	}
	var answers [][]byte
	if answers, t.err = t.session.exchange([][]byte{encoded}, maxAnswer); t.err != nil {
		return nil
	}
	answer := answers[0]
	if class == classProtected {
		t.err = checkProtected(answer)
	} else if instruction == int(iso7816.INS_GENERAL_AUTHENTICATE) && statusOf(answer) == statusOK {
		t.err = checkPACEStep(data, answer[:len(answer)-2])
	}
	if t.err != nil {
		return nil
	}
	if statusOf(answer) != statusOK {
		t.err = refusal{class: byte(class), instruction: byte(instruction), status: statusOf(answer)}
	}
	return answer
}

// checkPACEStep refuses an answer that reflects the terminal's own key or token, and an empty nonce, with which the keys
// would not depend on the password. A point off the curve needs no check here: the library decodes it to nil, and panics.
func checkPACEStep(command, answer []byte) error {
	sent := secure.Objects(secure.Objects(command)[tagDynamic])
	received := secure.Objects(secure.Objects(answer)[tagDynamic])
	if len(sent) == 0 && len(received[tagNonce]) < minNonceSize {
		return errDamaged
	}
	for _, own := range sent {
		if bytes.Contains(answer, own) {
			return errDamaged
		}
	}
	return nil
}

// run runs a protocol of the library. If the chip's last answer does not explain a failure, the library has found it wrong.
func (s *session) run(parameters []byte, protocol func(*iso7816.NfcSession) error) error {
	t := &transceiver{session: s, parameters: parameters}
	nfc := iso7816.NewNfcSession(t)
	if s.nfc != nil {
		nfc.SM = s.nfc.SM
	}
	s.nfc = nfc
	switch err := withoutPanic(func() error { return protocol(nfc) }); {
	case t.err != nil:
		return t.err
	case err != nil:
		return errDamaged
	}
	return nil
}

func withoutPanic(f func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the library has panicked")
		}
	}()
	return f()
}

// tries returns how often a key agreement is tried before its failure is believed. The library drops the leading zeros of
// the shared secret, so it derives other keys than an honest chip does once in 140 to 256 runs, and on P-521 every second time.
func tries(onP521 bool, usual int) int {
	if onP521 {
		return 7 * usual // 2⁷ is about 140
	}
	return usual
}
