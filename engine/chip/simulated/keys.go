package simulated

//lint:file-ignore SA1019 The mapping of PACE needs the arithmetic of crypto/elliptic.

import (
	"bytes"
	"crypto/aes"
	"crypto/elliptic"
	"math/big"
	"slices"

	"github.com/aead/cmac"
	"github.com/gmrtd/gmrtd/cryptoutils"
	"github.com/gmrtd/gmrtd/password"
	"github.com/gmrtd/gmrtd/utils"

	"gatehouse/engine/chip/internal/secure"
)

const tagDynamic = 0x7c

func derive(secret []byte, algorithm cryptoutils.BlockCipherAlg) (enc, mac []byte) {
	bits := 128
	if algorithm == cryptoutils.TDES {
		bits = 112
	}
	return cryptoutils.KDF(secret, cryptoutils.KDF_COUNTER_KSENC, algorithm, bits), cryptoutils.KDF(secret, cryptoutils.KDF_COUNTER_KSMAC, algorithm, bits)
}

// rekey starts a session after the present answer.
func (c *Chip) rekey(secret []byte, algorithm cryptoutils.BlockCipherAlg, counter []byte) uint16 {
	enc, mac := derive(secret, algorithm)
	next, err := secure.New(algorithm, enc, mac, counter)
	if err != nil {
		return statusWrongData
	}
	c.next = &next
	return statusOK
}

func (c *Chip) newChallenge() ([]byte, uint16) {
	c.challenge = cryptoutils.RandomBytes(8)
	return c.challenge, statusOK
}

// finishBAC follows Doc 9303-11, section 4.3.
func (c *Chip) finishBAC(data []byte) ([]byte, uint16) {
	encKey, macKey := derive(c.passwords[1].GetKey()[:16], cryptoutils.TDES)
	block, err := cryptoutils.GetCipherForKey(cryptoutils.TDES, encKey)
	if err != nil || len(data) != 40 {
		return nil, statusWrongData
	}
	seal := func(plain []byte) []byte {
		encrypted := cryptoutils.CryptCBC(block, make([]byte, 8), plain, true)
		mac, err := cryptoutils.ISO9797RetailMacDes(macKey, cryptoutils.ISO9797Method2Pad(encrypted, 8))
		if err != nil {
			return nil
		}
		return append(encrypted, mac...)
	}
	plain := cryptoutils.CryptCBC(block, make([]byte, 8), data[:32], false)
	if !bytes.Equal(seal(plain), data) || !bytes.Equal(plain[8:16], c.challenge) {
		return nil, statusWrongKey
	}
	c.challenge = nil
	share := cryptoutils.RandomBytes(16)
	status := c.rekey(utils.XorBytes(share, plain[16:]), cryptoutils.TDES, slices.Concat(plain[12:16], plain[4:8]))
	return seal(slices.Concat(plain[8:16], plain[:8], share)), status
}

// paceRun is the state between the steps of PACE (Doc 9303-11, section 4.4), on P-256 with AES-128.
type paceRun struct {
	protocol []byte
	password *password.Password

	nonce, mappingKey []byte
	generator         *cryptoutils.EcPoint
	own, peer, secret []byte
}

// prepare answers MSE:Set AT. Chip authentication has nothing to choose.
func (c *Chip) prepare(purpose byte, objects map[int][]byte) uint16 {
	c.pace = nil
	if purpose != 0xc1 {
		return statusOK
	}
	reference, protocol := objects[0x83], objects[0x80]
	if len(reference) != 1 || c.passwords[reference[0]] == nil || !bytes.Contains(c.master[idCardAccess], secure.Object(0x06, protocol)) {
		return statusWrongData
	}
	c.pace = &paceRun{protocol: bytes.Clone(protocol), password: c.passwords[reference[0]]}
	return statusOK
}

// agree returns the product of a private key and an encoded point, and its x-coordinate as the shared secret. Both are nil for no point.
func agree(private, public []byte) (*cryptoutils.EcPoint, []byte) {
	point := cryptoutils.DecodeX962EcPoint(elliptic.P256(), public)
	if point.X == nil {
		return nil, nil
	}
	point.X, point.Y = elliptic.P256().ScalarMult(point.X, point.Y, private)
	return point, point.X.FillBytes(make([]byte, 32))
}

func (c *Chip) authenticate(objects map[int][]byte) ([]byte, uint16) {
	p := c.pace
	if p == nil {
		if _, secret := agree(c.key, objects[0x80]); secret != nil && c.channel != nil {
			return secure.Object(tagDynamic), c.rekey(secret, cryptoutils.AES, nil)
		}
		return nil, statusWrongData
	}
	var answer []byte
	switch {
	case p.nonce == nil:
		answer = p.encryptNonce()
	case p.generator == nil:
		answer = p.mapNonce(objects[0x81])
	case p.secret == nil:
		answer = p.agreeOnKeys(objects[0x83])
	default:
		c.pace = nil
		if answer = p.confirm(objects[0x85], c.key); answer == nil {
			return nil, statusWrongKey
		}
		return secure.Object(tagDynamic, answer), c.rekey(p.secret, cryptoutils.AES, nil)
	}
	if answer == nil {
		return nil, statusWrongData
	}
	return secure.Object(tagDynamic, answer), statusOK
}

// encrypt encrypts whole blocks with AES. It returns nil for a key that is none.
func encrypt(key, iv, plain []byte) []byte {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil
	}
	return cryptoutils.CryptCBC(block, iv, plain, true)
}

func (p *paceRun) encryptNonce() []byte {
	p.nonce = cryptoutils.RandomBytes(aes.BlockSize)
	key := cryptoutils.KDF(p.password.GetKey(), cryptoutils.KDF_COUNTER_PACE, cryptoutils.AES, 128)
	return secure.Object(0x80, encrypt(key, make([]byte, aes.BlockSize), p.nonce))
}

func (p *paceRun) mapNonce(peer []byte) []byte {
	curve := elliptic.P256()
	pair := cryptoutils.KeyGeneratorEc(curve)
	if p.generator, _ = agree(pair.Pri, peer); p.generator == nil {
		return nil
	}
	p.mappingKey = pair.Pri
	x, y := curve.ScalarBaseMult(p.nonce)
	p.generator.X, p.generator.Y = curve.Add(x, y, p.generator.X, p.generator.Y)
	return secure.Object(0x82, cryptoutils.EncodeX962EcPoint(curve, pair.Pub))
}

// agreeOnKeys chooses a key with which the secret has no leading zero. The terminal would otherwise start again now and then,
// and no test could count its commands.
func (p *paceRun) agreeOnKeys(peer []byte) []byte {
	curve := elliptic.P256()
	for p.secret == nil || p.secret[0] == 0 {
		private := cryptoutils.KeyGeneratorEc(curve).Pri
		if _, p.secret = agree(private, peer); p.secret == nil {
			return nil
		}
		p.own = cryptoutils.EncodeX962EcPoint(curve, cryptoutils.DoEcDh(private, p.generator, curve))
	}
	p.peer = bytes.Clone(peer)
	return secure.Object(0x84, p.own)
}

// confirm returns the chip's token and, with PACE-CAM, its proof. It returns nil if the terminal's token is wrong.
func (p *paceRun) confirm(token, chipKey []byte) []byte {
	encKey, macKey := derive(p.secret, cryptoutils.AES)
	block, err := aes.NewCipher(macKey)
	if err != nil {
		return nil
	}
	tokenFor := func(point []byte) ([]byte, error) {
		return cmac.Sum(secure.Object(0x7f49, secure.Object(0x06, p.protocol), secure.Object(0x86, point)), block, secure.MACSize)
	}
	if want, err := tokenFor(p.own); err != nil || !bytes.Equal(token, want) {
		return nil
	}
	own, err := tokenFor(p.peer)
	if err != nil {
		return nil
	}
	if isCAM := p.protocol[len(p.protocol)-2] == 6; !isCAM {
		return secure.Object(0x86, own)
	}
	order := elliptic.P256().Params().N
	proof := new(big.Int).ModInverse(new(big.Int).SetBytes(chipKey), order)
	proof.Mul(proof, new(big.Int).SetBytes(p.mappingKey)).Mod(proof, order)
	iv := encrypt(encKey, make([]byte, aes.BlockSize), bytes.Repeat([]byte{0xff}, aes.BlockSize))
	padded := cryptoutils.ISO9797Method2Pad(proof.FillBytes(make([]byte, 32)), aes.BlockSize)
	return slices.Concat(secure.Object(0x86, own), secure.Object(0x8a, encrypt(encKey, iv, padded)))
}
