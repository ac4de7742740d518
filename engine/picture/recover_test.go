package picture

import (
	"image"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A decoder may trust a length in the file, as Go's image decoders have done.
func TestDecoderPanicIsARefusal(t *testing.T) {
	length := -1
	m, err := runRecovering(func() (image.Image, error) { return &image.Gray{Pix: make([]byte, length)}, nil })
	assert.Nil(t, m, "runRecovering")
	assert.ErrorIs(t, err, ErrCorrupt)
	assert.True(t, IsRefusal(err), "IsRefusal: %v", err)
}
