package directory

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBirthsAreCounted(t *testing.T) {
	born := func(date string) (w words) {
		w.addBirth(date)
		w.addBirth(date) // in a second session
		w.addStrangers("ses_stranger", words{birthMark + "19700101"})
		return w
	}
	var x index
	x.put("sub_a", born("1980-01-01"))
	x.put("sub_b", born("1980-01-01"))
	x.put("sub_c", born("1980-01-01"))
	x.put("sub_d", born("1991-05-17"))
	x.put("sub_c", born("1980-10-01"))
	x.put("sub_d", nil)
	assert.Equal(t, map[string]int{"19800101": 2, "19801001": 1}, x.births, "people by date, after a correction and an erasure")
}
