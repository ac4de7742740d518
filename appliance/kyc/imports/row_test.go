package imports

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
)

func FuzzSubmission(f *testing.F) {
	f.Add([]byte(`{"reference":"K-1","names":["A B"],"births":["1974-08"],"nationalities":["NL"],"ignored":[["a","b c"]],"pictures":{"selfie":"00"}}`),
		"1 47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")
	f.Fuzz(func(t *testing.T, encoded []byte, proof string) {
		s := &Submission{Row: encoded, Proof: proof}
		assert.Error(t, s.checkProof(&command.CustomerImport{Rows: 2, Digest: make([]byte, 32)}), "a proof for an unrelated digest")
		if _, c, err := decodeRow(encoded, time.Unix(2e9, 0)); err == nil {
			assert.NotEmpty(t, c.Names[0], "name of an accepted row")
			assert.NotEmpty(t, c.Reference, "reference of an accepted row")
		}
	})
}
