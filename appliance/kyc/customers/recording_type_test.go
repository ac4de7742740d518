package customers

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func FuzzRecordingType(f *testing.F) {
	for head, want := range map[string]string{
		"\x00\x00\x00\x20ftypisom\x00\x00\x02\x00":                 "video/mp4",
		"\x00\x00\x00\x18ftypmp42":                                 "video/mp4",
		"\x00\x00\x00\x14ftypqt  ":                                 "video/quicktime",
		"\x00\x00\x00\x08wide\x00\x01\x02\x03mdat":                 "video/quicktime",
		"\x1a\x45\xdf\xa3\x9f\x42\x86\x81\x01\x42\x82\x84webm":     "video/webm",
		"\x1a\x45\xdf\xa3\x9f\x42\x86\x81\x01\x42\x82\x88matroska": "video/x-matroska",
		"\x00\x00\x00\x1cftypM4A ":                                 "",
		"the moov is on":                                           "",
		"":                                                         "",
	} {
		assert.Equal(f, want, recordingType([]byte(head)), "the type of %q", head)
		f.Add([]byte(head))
	}
	f.Fuzz(func(t *testing.T, head []byte) {
		assert.Contains(t, []string{"", "video/mp4", "video/quicktime", "video/webm", "video/x-matroska"}, recordingType(head), "the type")
	})
}
