package policy

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProofsThatCouldNeverHoldAreRefused(t *testing.T) {
	const connectors = `format: 1
connectors:
- {name: civil, send: [surname, given_names, birth_date, personal_number, selfie]}
- {name: blind, send: [surname, given_names, birth_date]}
`
	const ktp = "{by: registry, type: identity_card, issuers: [IDN], connector: civil}"
	_, _, err := ReadSettings([]byte(connectors+"proofs: [{by: chip, type: passport}, "+ktp+"]"), nil)
	assert.NoError(t, err, "a chip and a registry")
	for proofs, want := range map[string]string{
		"{by: print, type: passport}":                                      "by must be one of",
		"{by: chip}":                                                       "must be one of passport",
		"{by: chip, type: passport, connector: civil}":                     "only a registry",
		"{by: signed_code, type: driving_licence}":                         "only Aadhaar",
		"{by: registry, type: passport, connector: civil}":                 "name the issuers",
		"{by: registry, type: passport, issuers: [IDN]}":                   "must name one of the connectors",
		"{by: registry, type: passport, issuers: [IDN], connector: blind}": "add selfie, document_number",
		ktp + ", " + ktp:                                                   "has a registry already",
	} {
		_, _, err := ReadSettings([]byte(connectors+"proofs: ["+proofs+"]"), nil)
		assert.ErrorContains(t, err, want, "the mistake in %s", proofs)
	}
}
