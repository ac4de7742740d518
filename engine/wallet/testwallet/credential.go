package testwallet

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"gatehouse/engine/wallet"
)

// SpecimenHolder returns the attributes of the holder of ICAO's specimen passport.
func SpecimenHolder() map[string]any {
	return map[string]any{
		wallet.FamilyName:     "Eriksson",
		wallet.GivenName:      "Anna Maria",
		wallet.Birthdate:      "1974-08-12",
		wallet.PlaceOfBirth:   map[string]any{"locality": "Zenith", "country": "UT"},
		wallet.Nationalities:  []string{"UT"},
		wallet.Address:        map[string]any{"formatted": "1 Specimen Street, Zenith"},
		wallet.PersonalNumber: "ZE184226B",
	}
}

// Credential is a PID in a wallet. Tests change its parts to forge it.
type Credential struct {
	Issued      string
	Disclosures []string
	Key         *ecdsa.PrivateKey
}

// Issue returns a PID that is valid for an hour, and so needs no status list. visible adds claims that are not selectively
// disclosed, or replaces the usual ones.
func (i *Issuer) Issue(attributes, visible map[string]any, now time.Time) (*Credential, error) {
	key, err := NewKey(rand.Text())
	if err != nil {
		return nil, err
	}
	c := &Credential{Key: key}
	var digests []string
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		disclosure, err := Disclosure(name, attributes[name])
		if err != nil {
			return nil, err
		}
		c.Disclosures = append(c.Disclosures, disclosure)
		digests = append(digests, Digest(disclosure))
	}

	claims := map[string]any{
		"vct": "urn:eudi:pid:1",
		"iat": now.Unix(),
		"exp": now.Add(time.Hour).Unix(),
		"cnf": map[string]any{"jwk": jose.JSONWebKey{Key: key.Public()}},
		"_sd": digests,
	}
	maps.Copy(claims, visible)
	c.Issued, err = i.Sign("dc+sd-jwt", claims)
	return c, err
}

// Disclosure returns that of a name and a value, or of an array's element.
func Disclosure(parts ...any) (string, error) {
	text, err := json.Marshal(append([]any{rand.Text()}, parts...))
	return base64.RawURLEncoding.EncodeToString(text), err
}

// Digest returns the digest of a disclosure or a presentation.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Present returns the credential with all its disclosures and a key binding.
func (c *Credential) Present(audience, nonce string, now time.Time) (string, error) {
	presented := strings.Join(slices.Concat([]string{c.Issued}, c.Disclosures), "~") + "~"
	claims := map[string]any{"aud": audience, "nonce": nonce, "iat": now.Unix(), "sd_hash": Digest(presented)}
	binding, err := wallet.SignToken("kb+jwt", claims, c.Key, nil)
	return presented + binding, err
}

// Request is what a wallet reads of a verifier's request.
type Request struct {
	Audience    string `json:"client_id"`
	Nonce       string `json:"nonce"`
	ResponseURI string `json:"response_uri"`
	Metadata    struct {
		Keys jose.JSONWebKeySet `json:"jwks"`
	} `json:"client_metadata"`
}

// ReadRequest reads a signed request, and trusts any verifier.
func ReadRequest(compact string) (*Request, error) {
	signed, err := jose.ParseSignedCompact(compact, []jose.SignatureAlgorithm{jose.ES256})
	if err != nil {
		return nil, err
	}
	r := &Request{}
	if err := json.Unmarshal(signed.UnsafePayloadWithoutVerification(), r); err != nil {
		return nil, err
	}
	if len(r.Metadata.Keys.Keys) == 0 {
		return nil, errors.New("the request has no key for the response")
	}
	return r, nil
}

// Answer returns the form with which a wallet presents a credential.
func (r *Request) Answer(c *Credential, now time.Time) (url.Values, error) {
	presentation, err := c.Present(r.Audience, r.Nonce, now)
	if err != nil {
		return nil, err
	}
	return r.Encrypt(presentation)
}

// Encrypt returns the form that carries a presentation.
func (r *Request) Encrypt(presentation string) (url.Values, error) {
	key := r.Metadata.Keys.Keys[0]
	encrypter, err := jose.NewEncrypter(jose.A128GCM, jose.Recipient{Algorithm: jose.ECDH_ES, Key: key.Key, KeyID: key.KeyID}, nil)
	if err != nil {
		return nil, err
	}
	plain, err := json.Marshal(map[string]any{"vp_token": map[string][]string{"pid": {presentation}}})
	if err != nil {
		return nil, err
	}
	encrypted, err := encrypter.Encrypt(plain)
	if err != nil {
		return nil, err
	}
	compact, err := encrypted.CompactSerialize()
	return url.Values{"response": {compact}}, err
}
