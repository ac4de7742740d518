package envelope_test

import (
	"crypto/ecdh"
	"crypto/hpke"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/envelope"
)

// An envelope opens to what was sealed, only in its own slot, or is refused as the client's mistake.
func FuzzOpen(f *testing.F) {
	seed := envelope.Seed{1}
	key, err := seed.PublicKey()
	if err != nil {
		f.Fatal(err)
	}
	public, err := hpke.DHKEM(ecdh.P256()).NewPublicKey(key)
	if err != nil {
		f.Fatal(err)
	}
	sealed, err := hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte("gatehouse-capture-1 ses_1 selfie"), []byte("picture"))
	if err != nil {
		f.Fatal(err)
	}
	if _, err := seed.Open("ses_1", "selfie", sealed); err != nil {
		f.Fatal(err)
	}
	f.Add("selfie", sealed)
	f.Add("document_front", sealed)
	f.Add("selfie", sealed[:65])
	f.Fuzz(func(t *testing.T, slot string, data []byte) {
		content, err := seed.Open("ses_1", slot, data)
		if !errors.Is(err, problem.New(problem.Malformed, "")) {
			assert.Equal(t, "picture", string(content), "content")
			assert.Equal(t, "selfie", slot, "slot")
		}
	})
}
