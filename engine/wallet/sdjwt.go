package wallet

import (
	"crypto"
	_ "crypto/sha512" // for the digests that an issuer may choose
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// maxDisclosures is several times what a PID has.
const maxDisclosures = 256

// sdJWT is a presentation in the compact form of RFC 9901.
type sdJWT struct {
	issued      *token
	disclosures []string
	presented   string // all before the key binding
	keyBinding  string
}

func parseSDJWT(text string) (*sdJWT, error) {
	if len(text) > MaxResponse || strings.Count(text, "~") > maxDisclosures+1 {
		return nil, fmt.Errorf("the presentation has more than %d bytes or %d disclosures", MaxResponse, maxDisclosures)
	}
	parts := strings.Split(text, "~")
	if len(parts) < 2 {
		return nil, errors.New("the presentation is no SD-JWT")
	}
	issued, err := parseToken(parts[0])
	if err != nil {
		return nil, fmt.Errorf("the credential cannot be read: %w", err)
	}
	last := parts[len(parts)-1]
	return &sdJWT{issued: issued, disclosures: parts[1 : len(parts)-1], presented: strings.TrimSuffix(text, last), keyBinding: last}, nil
}

// digest hashes a text with the issuer's algorithm. It returns "" if that is not known.
func (s *sdJWT) digest(text string) string {
	algorithms := map[string]crypto.Hash{"": crypto.SHA256, "sha-256": crypto.SHA256, "sha-384": crypto.SHA384, "sha-512": crypto.SHA512}
	algorithm, ok := algorithms[s.issued.claims.text("_sd_alg")]
	if !ok {
		return ""
	}
	h := algorithm.New()
	h.Write([]byte(text))
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil))
}

// openKeyBinding returns the claims of the key binding, if the credential's key has signed it for exactly these disclosures.
func (s *sdJWT) openKeyBinding() (object, error) {
	binding, err := parseToken(s.keyBinding)
	if err != nil || binding.header.Type != "kb+jwt" {
		return nil, errors.New("the presentation has no key binding")
	}
	var key jose.JSONWebKey
	encoded, err := json.Marshal(s.issued.claims.object("cnf")["jwk"])
	if err != nil || key.UnmarshalJSON(encoded) != nil || !key.IsPublic() {
		return nil, errors.New("the credential names no public key of its holder")
	}
	if binding.verify(key.Key) != nil {
		return nil, errors.New("the presentation is signed with another key than the credential's")
	}
	if sum := s.digest(s.presented); sum == "" || binding.claims.text("sd_hash") != sum {
		return nil, errors.New("the key binding is for other disclosures")
	}
	return binding.claims, nil
}

// discloser puts disclosures in the place of their digests (RFC 9901, 7.1). It goes on after an error, so that a reviewer sees what
// a forgery claims.
type discloser struct {
	unused map[string]string // disclosures by digest
	seen   map[string]bool   // digests
	size   int               // values so far
	err    error             // the first
}

// disclose returns the credential's claims with the disclosed ones.
func (s *sdJWT) disclose() (object, error) {
	d := &discloser{unused: map[string]string{}, seen: map[string]bool{}}
	for _, disclosure := range s.disclosures {
		digest := s.digest(disclosure)
		if _, isRepeated := d.unused[digest]; isRepeated {
			d.fail("a disclosure is repeated")
		}
		d.unused[digest] = disclosure
	}
	claims := d.object(s.issued.claims, 0)
	delete(claims, "_sd_alg")
	if len(d.unused) > 0 {
		d.fail("a disclosure was changed, or is not of this credential")
	}
	return claims, d.err
}

func (d *discloser) fail(why string) {
	if d.err == nil {
		d.err = errors.New(why)
	}
}

// take returns the disclosure with a digest, which has a salt and as many further parts. It returns nil if that is withheld.
func (d *discloser) take(digest any, parts int) []any {
	text, _ := digest.(string)
	if text == "" || d.seen[text] {
		d.fail("a digest is malformed or repeated")
		return nil
	}
	d.seen[text] = true
	encoded, ok := d.unused[text]
	if !ok {
		return nil
	}
	delete(d.unused, text)

	var disclosure []any
	if decodeSegment(encoded, &disclosure) != nil || len(disclosure) != parts+1 {
		d.fail("a disclosure is malformed")
		return nil
	}
	return disclosure[1:]
}

func (d *discloser) value(v any, depth int) any {
	if d.size++; depth > maxDepth || d.size > maxValues {
		d.fail("the disclosures are too many, or nested too deeply")
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		return d.object(v, depth+1)
	case []any:
		return d.array(v, depth+1)
	}
	return v
}

func (d *discloser) object(in map[string]any, depth int) map[string]any {
	out := map[string]any{}
	for name, v := range in {
		if name != "_sd" {
			out[name] = d.value(v, depth)
		}
	}
	digests, _ := in["_sd"].([]any)
	for _, digest := range digests {
		disclosure := d.take(digest, 2)
		if disclosure == nil {
			continue
		}
		name, isText := disclosure[0].(string)
		if _, exists := out[name]; exists || !isText || name == "_sd" || name == "..." {
			d.fail("a disclosure has a forbidden name, or that of another claim")
			continue
		}
		out[name] = d.value(disclosure[1], depth)
	}
	return out
}

// array leaves nil in the place of a withheld element, which RFC 9901 would remove, so that nobody hides a nationality unnoticed.
func (d *discloser) array(in []any, depth int) []any {
	out := []any{}
	for _, v := range in {
		element, _ := v.(map[string]any)
		if digest, isHidden := element["..."]; !isHidden || len(element) != 1 {
			out = append(out, d.value(v, depth))
		} else if disclosure := d.take(digest, 1); disclosure != nil {
			out = append(out, d.value(disclosure[0], depth))
		} else {
			out = append(out, nil)
		}
	}
	return out
}
