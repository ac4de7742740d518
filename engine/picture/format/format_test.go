package format

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOf(t *testing.T) {
	for head, want := range map[string]Format{
		"\xff\xd8\xff\xe0\x00\x10JFIF": JPEG, "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR": PNG, "RIFF\x10\x00\x00\x00WEBPVP8 ": WebP,
		"II*\x00\x08\x00\x00\x00": TIFF, "MM\x00*\x00\x00\x00\x08": TIFF, "MM\x00+": TIFF, "BM\x10\x00\x00\x00\x00\x00\x00\x00\x36": BMP,
		"\x00\x00\x00\x24ftypheic\x00\x00\x00\x00": HEIC, "\x00\x00\x00\x18ftypmif1\x00\x00\x00\x00": HEIC,
		"\x00\x00\x00\x20ftypavif\x00\x00\x00\x00": AVIF, "\x00\x00\x00\x0cjP  \r\n\x87\n": JP2, "\xff\x4f\xff\x51\x00": JP2, "%PDF-1.7\n": PDF,
		"BMW X5 of 2024": "", "RIFF\x10\x00\x00\x00WAVE": "", "\xff\xd8": "", "GIF89a": "", "": "",
	} {
		f, ok := Detect([]byte(head))
		assert.Equal(t, want, f, "%q: Detect", head)
		assert.Equal(t, want != "", ok, "%q: Detect", head)
	}
}

func TestNames(t *testing.T) {
	assert.Equal(t, "JPEG, PNG, WebP, TIFF, BMP, HEIC, AVIF, JPEG 2000 or PDF", Names(), "Names")
	assert.True(t, IsSupported("image/png"), "IsSupported")
	assert.False(t, IsSupported("image/gif"), "IsSupported")
	assert.False(t, IsSupported(""), "IsSupported")
	assert.Equal(t, "image/jpeg", JPEG.MediaType(), "MediaType")
	assert.Equal(t, "image/heic", HEIC.MediaType(), "MediaType")
	assert.True(t, HEIC.HasMediaType("image/heif"), "HasMediaType")
	assert.False(t, HEIC.HasMediaType("image/jpeg"), "HasMediaType")
	assert.Empty(t, Format("gif").MediaType(), "MediaType")
}
