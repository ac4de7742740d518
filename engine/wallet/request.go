package wallet

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const (
	// RequestMediaType is that of a signed request.
	RequestMediaType = "application/oauth-authz-req+jwt"
	// MaxResponse limits a wallet's response. It leaves room for a portrait of 800 kB, which is encoded three times.
	MaxResponse = 2 << 20
	// requestLife is how long a wallet may use a request that it has fetched. It covers the skew of its clock, and as long again.
	requestLife = 2 * clockSkew
)

// Access is what a verifier shows to wallets.
type Access struct {
	Key   *ecdsa.PrivateKey   // on P-256, which every wallet knows
	Chain []*x509.Certificate // the access certificate first, without the root
	// Registration is the registration certificate, a JWT. It may be empty.
	Registration string
}

// ClientID returns the name by which wallets know the verifier, and which is the audience of their presentations.
func (a *Access) ClientID() string {
	sum := sha256.Sum256(a.Chain[0].Raw)
	return "x509_hash:" + base64.RawURLEncoding.EncodeToString(sum[:])
}

// Link returns the link that opens a wallet on the same device, which then fetches the request from an address.
func (a *Access) Link(requestURI string) string {
	return "haip-vp://?" + url.Values{"client_id": {a.ClientID()}, "request_uri": {requestURI}}.Encode()
}

// Request asks a wallet for a PID. The same fields give the same nonce and key, so no node needs to remember it.
type Request struct {
	Access      *Access
	Secret      [32]byte // of this request alone
	ResponseURI string
	Attributes  []string
	Anchors     []*x509.Certificate
	// HasOneQuery puts all types into one query, because a node of release 0.7.0 takes the answer to no other.
	HasOneQuery bool
}

func (r *Request) derive(purpose string) []byte {
	sum := sha256.Sum256(append([]byte(purpose), r.Secret[:]...))
	return sum[:]
}

func (r *Request) nonce() string { return base64.RawURLEncoding.EncodeToString(r.derive("nonce")) }

// key returns the key to which the response is encrypted.
func (r *Request) key() (*ecdsa.PrivateKey, error) {
	scalar := r.derive("key")
	scalar[0] &= 0x7f // below the curve's order
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
}

// Sign returns the request as the JWT that a wallet fetches.
func (r *Request) Sign(now time.Time) (string, error) {
	key, err := r.key()
	if err != nil {
		return "", err
	}
	algorithms := []jose.SignatureAlgorithm{jose.ES256, jose.ES384, jose.ES512}
	claims := object{
		"client_id":     r.Access.ClientID(),
		"aud":           "https://self-issued.me/v2",
		"iat":           now.Unix(),
		"exp":           now.Add(requestLife).Unix(),
		"response_type": "vp_token",
		"response_mode": "direct_post.jwt",
		"response_uri":  r.ResponseURI,
		"nonce":         r.nonce(),
		"dcql_query":    r.dcql(),
		"client_metadata": object{
			"jwks":                 object{"keys": []jose.JSONWebKey{{Key: key.Public(), KeyID: queryID, Use: "enc", Algorithm: string(jose.ECDH_ES)}}},
			"vp_formats_supported": object{credentialType: object{"sd-jwt_alg_values": algorithms, "kb-jwt_alg_values": algorithms}},

			"encrypted_response_enc_values_supported": encryptions(),
		},
	}
	if r.Access.Registration != "" {
		claims["verifier_info"] = []object{{"format": "registration_cert", "data": r.Access.Registration}}
	}
	return SignToken("oauth-authz-req+jwt", claims, r.Access.Key, r.Access.Chain)
}

func encryptions() []jose.ContentEncryption {
	return []jose.ContentEncryption{jose.A128GCM, jose.A256GCM}
}

// SignToken returns a JWT of a type, signed with ES256. chain may be empty.
func SignToken(kind string, claims any, key *ecdsa.PrivateKey, chain []*x509.Certificate) (string, error) {
	options := new(jose.SignerOptions).WithType(jose.ContentType(kind))
	var raw [][]byte
	for _, c := range chain {
		raw = append(raw, c.Raw)
	}
	if len(raw) > 0 {
		options.WithHeader("x5c", raw)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, options)
	if err != nil {
		return "", err
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}

// ErrDeclined means that the customer has refused, or has no fitting credential.
var ErrDeclined = errors.New("the wallet has declined")

// Open decrypts the form that a wallet has posted in answer to the request.
func (r *Request) Open(form url.Values, now time.Time) (*Presentation, error) {
	var answer struct {
		Error  string              `json:"error"`
		Tokens map[string][]string `json:"vp_token"`
	}
	if !form.Has("error") {
		plain, err := r.decrypt(form.Get("response"))
		if err == nil {
			err = unmarshal(plain, &answer)
		}
		if err != nil {
			return nil, fmt.Errorf("the response cannot be read: %w", err)
		}
	}

	var presented []string
	for id, tokens := range answer.Tokens {
		if isQueryID(id) {
			presented = append(presented, tokens...)
		}
	}
	switch code := cmp.Or(form.Get("error"), answer.Error); {
	case code == "access_denied":
		return nil, ErrDeclined
	case code != "":
		return nil, ErrFailed
	case len(answer.Tokens) != 1 || len(presented) != 1:
		return nil, errors.New("the response must have exactly one presentation, for a query of the request")
	}
	return &Presentation{
		Token:      presented[0],
		Audience:   r.Access.ClientID(),
		Nonce:      r.nonce(),
		Attributes: r.Attributes,
		Received:   now.UTC().Truncate(time.Second),
	}, nil
}

// ErrFailed means that the wallet has answered with another error.
var ErrFailed = errors.New("the wallet has reported an error")

func (r *Request) decrypt(compact string) ([]byte, error) {
	if len(compact) > MaxResponse {
		return nil, fmt.Errorf("it has more than %d bytes", MaxResponse)
	}
	h, err := parseHeader(compact)
	if err != nil {
		return nil, err
	}
	encrypted, err := jose.ParseEncryptedCompact(compact, []jose.KeyAlgorithm{jose.ECDH_ES}, encryptions())
	if err != nil || h.Compression != "" {
		return nil, errors.New("it is not an uncompressed JWE with ECDH-ES and AES-GCM")
	}
	key, err := r.key()
	if err != nil {
		return nil, err
	}
	plain, err := encrypted.Decrypt(key)
	if err != nil {
		return nil, errors.New("it is not encrypted for this request")
	}
	return plain, nil
}
