package wallet

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const (
	// maxDepth is several times the nesting of a PID.
	maxDepth = 32
	// maxValues keeps the memory for a parsed object near the size of its text. A PID has some hundred values.
	maxValues = 20_000
	// maxHeader holds a chain of maxChain certificates.
	maxHeader = 32 << 10
	maxChain  = 8
)

// object is a JSON object. Its getters return zero for a member that is missing or has another type.
type object map[string]any

func (o object) text(name string) string {
	text, _ := o[name].(string)
	return text
}

func (o object) object(name string) object {
	inner, _ := o[name].(map[string]any)
	return inner
}

func (o object) integer(name string) (int64, bool) {
	const exact = 1 << 53
	n, ok := o[name].(float64)
	return int64(n), ok && n == math.Trunc(n) && math.Abs(n) < exact
}

func (o object) time(name string) time.Time {
	const year2200 = 7_258_118_400 // times must fit into nanoseconds
	if seconds, ok := o[name].(float64); ok && seconds > 0 {
		return time.Unix(int64(min(seconds, year2200)), 0).UTC()
	}
	return time.Time{}
}

// unmarshal is json.Unmarshal for foreign text, whose nesting and number of values it limits first.
func unmarshal(text []byte, to any) error {
	depth := 0
	values := 0
	isQuoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case isQuoted && c == '\\':
			i++
		case c == '"':
			isQuoted = !isQuoted
		case isQuoted:
		case c == '[' || c == '{':
			depth++
			values++
		case c == ']' || c == '}':
			depth--
		case c == ',':
			values++
		}
		if depth > maxDepth || values > maxValues {
			return fmt.Errorf("its JSON has more than %d levels or %d values", maxDepth, maxValues)
		}
	}
	if json.Unmarshal(text, to) != nil { // its error may quote the person's data
		return errors.New("it is not JSON of the expected form")
	}
	return nil
}

// decodeSegment decodes JSON in base64url.
func decodeSegment(segment string, to any) error {
	text, err := base64.RawURLEncoding.DecodeString(segment)
	if err != nil {
		return errors.New("it is not base64url")
	}
	return unmarshal(text, to)
}

// header is what we read of a JOSE header.
type header struct {
	Type        string   `json:"typ"`
	Chain       [][]byte `json:"x5c"`
	Compression string   `json:"zip"`
}

// parseHeader reads the header of a compact JWS or JWE. It must come before the JOSE library, which has no limits of its own.
func parseHeader(compact string) (h header, err error) {
	segment, _, _ := strings.Cut(compact, ".")
	if len(segment) > maxHeader {
		return h, fmt.Errorf("its header has more than %d bytes", maxHeader)
	}
	if err := decodeSegment(segment, &h); err != nil {
		return h, fmt.Errorf("its header cannot be read: %w", err)
	}
	if len(h.Chain) > maxChain {
		return h, fmt.Errorf("its header has more than %d certificates", maxChain)
	}
	return h, nil
}

// token is a JWT whose signature is not verified yet.
type token struct {
	compact string
	header  header
	claims  object
}

func parseToken(compact string) (t *token, err error) {
	segments := strings.SplitN(compact, ".", 4)
	if len(segments) != 3 {
		return nil, errors.New("it is no signed JWT")
	}
	t = &token{compact: compact}
	if t.header, err = parseHeader(compact); err != nil {
		return nil, err
	}
	if err := decodeSegment(segments[1], &t.claims); err != nil {
		return nil, fmt.Errorf("its claims cannot be read: %w", err)
	}
	return t, nil
}

// verify checks the token's signature with a public key.
func (t *token) verify(key any) error {
	signed, err := jose.ParseSignedCompact(t.compact, []jose.SignatureAlgorithm{jose.ES256, jose.ES384, jose.ES512, jose.EdDSA, jose.PS256})
	if err == nil {
		_, err = signed.Verify(key)
	}
	return err
}

// findSigner returns the token's certificate, and the anchor to which it chains at a time.
func (t *token) findSigner(anchors []*x509.Certificate, at time.Time) (signer, anchor *x509.Certificate, err error) {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(), // nil would mean the system's
		Intermediates: x509.NewCertPool(),
		CurrentTime:   at,
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	for _, c := range anchors {
		options.Roots.AddCert(c)
	}
	for i, der := range t.header.Chain {
		c, err := x509.ParseCertificate(der)
		switch {
		case err != nil:
			return nil, nil, errors.New("a certificate of its signer cannot be read")
		case i == 0:
			signer = c
		default:
			options.Intermediates.AddCert(c)
		}
	}
	if signer == nil {
		return nil, nil, errors.New("it has no certificate of its signer (x5c)")
	}
	if signer.KeyUsage != 0 && signer.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return nil, nil, errors.New("its signer's certificate is not meant for signing")
	}

	chains, err := signer.Verify(options)
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return nil, nil, errors.New("a certificate of its signer has expired, or is not valid yet")
	}
	if err != nil {
		return nil, nil, errors.New("its signer does not chain to an issuer in the trust store")
	}
	return signer, chains[0][len(chains[0])-1], nil
}
