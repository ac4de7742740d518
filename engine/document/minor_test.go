package document_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/specimen"
)

func TestMayShowMinor(t *testing.T) {
	today := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		birth, expiry, issued string
		want                  bool
	}{
		{"050101", "300101", "2020-01-01", true}, {"050101", "300101", "2025-01-01", false}, {"050101", "300101", "", true}, {"900101", "300101", "", false},
	} {
		holder := specimen.RandomHolder(1, today)
		holder.Birth.Raw, holder.Expiry.Raw = c.birth, c.expiry
		d, err := document.Synthesise(mrz.TD3, holder, today)
		if err != nil {
			t.Fatal(err)
		}
		d.Print = (&document.PrintCheckResult{Issued: c.issued})
		assert.Equal(t, c.want, d.MayShowMinor(today), "MayShowMinor: %+v", c)
	}
}
