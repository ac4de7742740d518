package textfile_test

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/store/textfile"
)

// savedForms returns a text in every encoding that is recognised.
func savedForms(t *testing.T, text string) [][]byte {
	files := [][]byte{[]byte(text), []byte("\ufeff" + text)}
	for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
		for _, mark := range []unicode.BOMPolicy{unicode.UseBOM, unicode.IgnoreBOM} {
			file, err := unicode.UTF16(order, mark).NewEncoder().Bytes([]byte(text))
			require.NoError(t, err)
			files = append(files, file)
		}
	}
	return files
}

func TestEverySavedFormMeansTheSame(t *testing.T) {
	const want = "Jürgen 𠮷田\n\n second \n"
	for _, lineEnd := range []string{"\n", "\r\n", "\r"} {
		text := strings.ReplaceAll(want, "\n", lineEnd)
		for _, file := range savedForms(t, text) {
			assert.Equal(t, want, string(textfile.Decode(file)), "decoding %q", file)

			streamed, err := io.ReadAll(textfile.NewReader(bytes.NewReader(file), textfile.EncodingOf(file)))
			require.NoError(t, err)
			assert.Equal(t, text, string(streamed), "streaming %q", file)
		}
	}
}

func TestOddFiles(t *testing.T) {
	for name, test := range map[string]struct{ file, want string }{
		"empty":             {"", ""},
		"only a mark":       {"\xff\xfe", ""},
		"two joined files":  {"\ufeffa\r\n\ufeffb\r\n", "a\nb\n"},
		"a code page":       {"Z\xfcrich", "Z\xfcrich"},
		"half a code unit":  {"\xff\xfea\x00b", "\xff\xfea\x00b"},
		"a lone surrogate":  {"\xff\xfe\x00\xd8a\x00", "\xff\xfe\x00\xd8a\x00"},
		"a final surrogate": {"\xff\xfe\x00\xd8", "\xff\xfe\x00\xd8"},
	} {
		assert.Equal(t, test.want, string(textfile.Decode([]byte(test.file))), name)
	}
}

func TestUndecodedFormsAreWhatWasSent(t *testing.T) {
	const line = "sieben Laternen über 𠮷田"
	var want [][]byte
	for _, lineEnd := range []string{"", "\n", "\r\n", "\r"} {
		for _, file := range savedForms(t, line+lineEnd) {
			// These are the steps of release 0.6.0.
			secret := strings.TrimRight(string(file), "\r\n")
			if secret == line || strings.ContainsAny(secret, "\r\n") {
				continue
			}
			request, err := json.Marshal(secret)
			require.NoError(t, err)
			require.NoError(t, json.Unmarshal(request, &secret))
			want = append(want, []byte(secret))
		}
	}

	forms := textfile.UndecodedForms([]byte(line))
	assert.Subset(t, forms, want, "a stored secret would be lost")
	assert.Subset(t, want, forms, "a form is tried in vain")
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a\r\nb", "\ufeffa\r\ufeffb", "\xff\xfea\x00", "\xfe\xff\xd8\x42\xdf\xb7", "\x00a\x00b\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		original := string(file)
		text := textfile.Decode(file)
		assert.NotContains(t, string(text), "\r")
		clear(text)
		require.Equal(t, original, string(file), "the file, after its text was wiped")

		if !utf8.Valid(file) {
			return
		}
		plain := "ab" + original // UTF-16 without a mark is told by its beginning
		for _, saved := range savedForms(t, plain) {
			assert.Equal(t, textfile.Decode([]byte(plain)), textfile.Decode(saved), "decoding %q", saved)
		}
	})
}
