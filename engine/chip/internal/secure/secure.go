// Package secure frames secure messaging (Doc 9303-11, section 9.8) with gmrtd's primitives where gmrtd's own framing does not
// serve: on the chip's side, and for odd instructions, to whose cryptogram it adds a byte that does not belong there.
package secure

import (
	"bytes"
	"crypto/cipher"
	"crypto/subtle"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/aead/cmac"
	"github.com/gmrtd/gmrtd/cryptoutils"
	"github.com/gmrtd/gmrtd/iso7816"
	"github.com/gmrtd/gmrtd/tlv"
)

// These are the tags of a protected message.
const (
	TagOddData = 0x85
	TagData    = 0x87
	TagLength  = 0x97
	TagStatus  = 0x99
	TagMAC     = 0x8e
)

// MACSize is the same for 3DES and AES.
const MACSize = 8

var errDamaged = errors.New("the message is not protected with the session's keys")

// Object encodes a data object.
func Object(tag int, value ...[]byte) []byte {
	return tlv.NewTlvSimpleNode(tlv.TlvTag(tag), slices.Concat(value...)).Encode()
}

// Objects returns the values in a row of data objects by their tags, or nil if it is broken or has a tag twice. Unlike
// gmrtd's decoder, which copies its input at every level, it does not descend.
func Objects(b []byte) map[int][]byte {
	values := map[int][]byte{}
	for rest := bytes.NewBuffer(b); rest.Len() > 0; {
		tag, length, err := tlv.GetTagAndLength(rest)
		if _, twice := values[int(tag)]; err != nil || twice || length < 0 || int64(length) > int64(rest.Len()) {
			return nil
		}
		values[int(tag)] = rest.Next(int(length))
	}
	return values
}

// Channel holds a session's keys, and its counter at one moment.
type Channel struct {
	algorithm cryptoutils.BlockCipherAlg
	enc, mac  cipher.Block
	macKey    []byte
	counter   []byte
}

// New returns a channel whose counter is zero if none is given.
func New(algorithm cryptoutils.BlockCipherAlg, encKey, macKey, counter []byte) (Channel, error) {
	enc, encErr := cryptoutils.GetCipherForKey(algorithm, encKey)
	mac, macErr := cryptoutils.GetCipherForKey(algorithm, macKey)
	if err := errors.Join(encErr, macErr); err != nil {
		return Channel{}, err
	}
	if counter == nil {
		counter = make([]byte, enc.BlockSize())
	}
	return Channel{algorithm: algorithm, enc: enc, mac: mac, macKey: macKey, counter: counter}, nil
}

// Of returns the present state of a session of gmrtd, which shows it only as text.
func Of(session *iso7816.SecureMessaging) (Channel, error) {
	var algorithm cryptoutils.BlockCipherAlg
	var encKey, macKey, counter []byte
	if _, err := fmt.Sscanf(session.String(), "(alg:%d, ksenc:%x, ksmac:%x, ssc:%x)", &algorithm, &encKey, &macKey, &counter); err != nil {
		return Channel{}, errors.New("this version of gmrtd describes its session in another form")
	}
	return New(algorithm, encKey, macKey, counter)
}

// After returns the channel as it is a number of messages later.
func (c Channel) After(messages int) Channel {
	n := new(big.Int).SetBytes(c.counter)
	c.counter = n.Add(n, big.NewInt(int64(messages))).FillBytes(make([]byte, 1+len(c.counter)))[1:]
	return c
}

// Counter returns the send sequence counter.
func (c Channel) Counter() []byte { return c.counter }

// Seal returns the objects of a protected message: the encrypted data, an object in the clear, and the MAC. An answer has no header.
func (c Channel) Seal(header []byte, odd bool, data, plain []byte) ([]byte, error) {
	var body []byte
	if len(data) > 0 && odd {
		body = Object(TagOddData, c.crypt(c.pad(data), true))
	} else if len(data) > 0 {
		body = Object(TagData, []byte{1}, c.crypt(c.pad(data), true))
	}
	body = append(body, plain...)
	mac, err := c.authenticate(header, body)
	return append(body, Object(TagMAC, mac)...), err
}

// Open checks the MAC of what Seal wrote, and returns the decrypted data and all objects.
func (c Channel) Open(header, message []byte) (data []byte, objects map[int][]byte, err error) {
	objects = Objects(message)
	body, ok := bytes.CutSuffix(message, Object(TagMAC, objects[TagMAC]))
	if mac, err := c.authenticate(header, body); err != nil || !ok || subtle.ConstantTimeCompare(mac, objects[TagMAC]) != 1 {
		return nil, nil, errDamaged
	}
	if data = objects[TagOddData]; data == nil {
		data = bytes.TrimPrefix(objects[TagData], []byte{1})
	}
	if len(data) == 0 {
		return nil, objects, nil
	}
	if len(data)%c.enc.BlockSize() != 0 {
		return nil, nil, errDamaged
	}
	if data, err = cryptoutils.ISO9797Method2Unpad(c.crypt(data, false)); err != nil {
		return nil, nil, errDamaged // the library's error quotes the data
	}
	return data, objects, nil
}

func (c Channel) pad(b []byte) []byte { return cryptoutils.ISO9797Method2Pad(b, c.enc.BlockSize()) }

func (c Channel) crypt(b []byte, encrypt bool) []byte {
	iv := make([]byte, c.enc.BlockSize())
	if c.algorithm == cryptoutils.AES {
		c.enc.Encrypt(iv, c.counter)
	}
	return cryptoutils.CryptCBC(c.enc, iv, b, encrypt)
}

func (c Channel) authenticate(header, body []byte) ([]byte, error) {
	if header != nil {
		header = c.pad(header)
	}
	message := c.pad(slices.Concat(c.counter, header, body))
	if c.algorithm == cryptoutils.AES {
		return cmac.Sum(message, c.mac, MACSize)
	}
	return cryptoutils.ISO9797RetailMacDes(c.macKey, message)
}
