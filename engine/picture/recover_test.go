package picture

import (
	"errors"
	"image"
	"testing"
)

// A decoder may trust a length in the file, as Go's image decoders have done.
func TestDecoderPanicIsARefusal(t *testing.T) {
	length := -1
	m, err := runRecovering(func() (image.Image, error) { return &image.Gray{Pix: make([]byte, length)}, nil })
	if m != nil || !errors.Is(err, ErrCorrupt) || !IsRefusal(err) {
		t.Errorf("%v, %v", m, err)
	}
}
