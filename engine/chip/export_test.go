package chip

import (
	"crypto"
	"crypto/rsa"
)

// The parsers of signed content are out of a fuzzer's reach through Verify.
var (
	ParsePortrait       = parsePortrait
	ParseMRZ            = parseMRZ
	ParseFullName       = parseFullName
	ParseSecurityObject = parseSecurityObject
	CheckResponse       = checkResponse
	CheckISO9796        = checkISO9796
	ReadListEntries     = (*MasterList).readEntries
)

// CheckPKCS1 verifies a signature that the test issuer would not write.
func CheckPKCS1(key *rsa.PublicKey, h crypto.Hash, message, signature []byte) error {
	return publicKey{rsa: key}.verify(algorithm{scheme: pkcs1, hash: h}, message, signature)
}
