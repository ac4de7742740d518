package rest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func FuzzRange(f *testing.F) {
	const size = 100
	for header, want := range map[string][2]int64{
		"":              {0, 99},
		"bytes=0-":      {0, 99},
		"bytes=10-19":   {10, 19},
		"bytes=90-500":  {90, 99},
		"bytes=-10":     {90, 99},
		"bytes=-500":    {0, 99},
		"bytes=100-":    {100, 99},
		"bytes=5-2":     {0, 99},
		"bytes=0-1,5-6": {0, 99},
		"bytes=-0":      {0, 99},
		"lines=1-2":     {0, 99},
	} {
		r, _ := parseRange(header)
		first, last := r.within(size)
		assert.Equal(f, want, [2]int64{first, last}, "the range of %q", header)
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, header string) {
		r, _ := parseRange(header)
		first, last := r.within(size)
		assert.True(t, first >= 0 && last < size, "the range %d to %d lies in the file", first, last)
	})
}
