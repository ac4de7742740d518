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

// savedForms returns a text in UTF-8 and UTF-16, with and without a mark.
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
			assert.Equal(t, want, string(textfile.DecodeSecret(file)), "decoding the secret %q", file)
			if textfile.MarkedEncoding(file) == "" {
				continue
			}
			assert.Equal(t, want, string(textfile.Decode(file)), "decoding %q", file)

			streamed, err := io.ReadAll(textfile.NewReader(bytes.NewReader(file)))
			require.NoError(t, err)
			assert.Equal(t, text, string(streamed), "streaming %q", file)
		}
	}
}

func TestOddFiles(t *testing.T) {
	for name, test := range map[string]struct{ file, want string }{
		"empty":                 {"", ""},
		"only a mark":           {"\xff\xfe", ""},
		"two joined files":      {"\ufeffa\r\n\ufeffb\r\n", "a\nb\n"},
		"a code page":           {"Z\xfcrich", "Z\xfcrich"},
		"UTF-16 without a mark": {"a\x00b\x00", "a\x00b\x00"},
		"half a code unit":      {"\xff\xfea\x00b", "\xff\xfea\x00b"},
		"a lone surrogate":      {"\xff\xfe\x00\xd8a\x00", "\xff\xfe\x00\xd8a\x00"},
		"a final surrogate":     {"\xff\xfe\x00\xd8", "\xff\xfe\x00\xd8"},
	} {
		assert.Equal(t, test.want, string(textfile.Decode([]byte(test.file))), name)
	}
}

// A key may be derived from any of these, so each must give the bytes that it gave in release 0.7.0.
func TestSecretsKeepTheirMeaning(t *testing.T) {
	for name, test := range map[string]struct{ file, want string }{
		"UTF-16LE without a mark":        {"p\x00\xe4\x00\r\x00\n\x00", "pä\n"},
		"UTF-16BE without a mark":        {"\x00p\x00\xe4\x00\n", "pä\n"},
		"U+FFFD in UTF-16":               {"\xff\xfep\x00\xfd\xff", "p\ufffd"},
		"two marks":                      {"\xff\xfe\xff\xfep\x00", "\ufeffp"},
		"a code page":                    {"p\xe4ss\r\n", "p\xe4ss\n"},
		"a mark before a code page":      {"\ufeffp\xe4ss", "p\xe4ss"},
		"random bytes of odd length":     {"\xff\xfe\x01\x02\x03", "\xff\xfe\x01\x02\x03"},
		"random bytes with a surrogate":  {"\xfe\xff\xdc\x01\x02\x03", "\xfe\xff\xdc\x01\x02\x03"},
		"random bytes that are UTF-16":   {"\xfe\xff\x4e\x2d", "中"},
		"zero bytes that are not UTF-16": {"p\x00a\x00s", "p\x00a\x00s"},
		"Cyrillic UTF-16 without a mark": {"\x3f\x04\x30\x04", "\x3f\x04\x30\x04"},
	} {
		assert.Equal(t, test.want, string(textfile.DecodeSecret([]byte(test.file))), name)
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
		text := textfile.DecodeSecret(file)
		assert.NotContains(t, string(text), "\r")
		clear(text)
		require.Equal(t, original, string(file), "the file, after its text was wiped")

		if !utf8.Valid(file) {
			return
		}
		plain := "ab" + original // UTF-16 without a mark is told by its beginning
		for _, saved := range savedForms(t, plain) {
			assert.Equal(t, textfile.DecodeSecret([]byte(plain)), textfile.DecodeSecret(saved), "decoding %q", saved)
		}
	})
}
