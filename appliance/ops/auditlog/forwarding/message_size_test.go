package forwarding

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSizeLimitIncludesTheHeader(t *testing.T) {
	event := `{"action":"session.create","data":{"text":"` + strings.Repeat("x", 2000) + `"}}`
	format := func(limit int) string {
		f := newSyslogFormatter("host", "nod_a", "test")
		f.maxSize = limit
		_, message, _ := strings.Cut(string(f.appendFrame(nil, []byte(event))), " ")
		return message
	}
	whole := format(0)
	assert.Equal(t, whole, format(len(whole)), "a message that just fits")
	assert.Less(t, len(format(len(whole)-1)), len(whole), "length of a message that is one byte too long")
}
