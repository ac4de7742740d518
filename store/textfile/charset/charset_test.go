package charset_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/textfile/charset"
)

func TestDecode(t *testing.T) {
	for name, test := range map[string]struct{ file, encoding, want string }{
		"empty":                       {"", "", ""},
		"UTF-8":                       {"Jürgen\r\n", "", "Jürgen\r\n"},
		"U+FFFD in UTF-8":             {"J\ufffdrgen", "", "J\ufffdrgen"},
		"zero bytes in named UTF-8":   {"J\x00", "utf-8", "J\x00"},
		"the mark of UTF-8 prevails":  {"\ufeffJü", "windows-1252", "Jü"},
		"the mark of UTF-16 prevails": {"\xff\xfeJ\x00\xfc\x00", "windows-1252", "Jü"},
		"UTF-16 without a mark":       {"J\x00\xfc\x00", "UTF-16LE", "Jü"},
		"Thai":                        {"\xca\xd2\xc1", "windows-874", "สาม"},
		"Japanese mail":               {"\x1b$B:4F#\x1b(B", "ISO-2022-JP", "佐藤"},
		"Korean":                      {"\xb5\xd1", "EUC-KR", "둘"},
		"Japanese":                    {"\x8e\x52\x93\x63", "shift_jis", "山田"},
	} {
		r, err := charset.NewReader(iotest.OneByteReader(strings.NewReader(test.file)), test.encoding)
		require.NoError(t, err, name)
		text, err := io.ReadAll(r)
		require.NoError(t, err, name)
		assert.Equal(t, test.want, string(text), name)
	}
}

func TestUndecodableBytesNameTheirLine(t *testing.T) {
	for name, test := range map[string]struct {
		file, encoding string
		want           charset.Error
	}{
		"a code page":                     {"name\r\nAnna\r\nJ\xfcrgen\r\n", "", charset.Error{Line: 3, Encoding: "UTF-8"}},
		"lines of an old Mac":             {"name\rJ\x9frgen\r", "", charset.Error{Line: 2, Encoding: "UTF-8"}},
		"far down":                        {strings.Repeat("Jürgen\n", 20_000) + "\xfc\n", "", charset.Error{Line: 20_001, Encoding: "UTF-8"}},
		"half a character at the end":     {"name\nJ\xc3", "", charset.Error{Line: 2, Encoding: "UTF-8"}},
		"UTF-16 without a mark":           {"n\x00a\x00", "", charset.Error{Line: 1, Encoding: "UTF-8", IsZero: true}},
		"a byte that the code page lacks": {"name\n\x81\n", "windows-1252", charset.Error{Line: 2, Encoding: "windows-1252"}},
		"ISO-2022-JP":                     {"name\n\x1b$B:4F#\x1b(B\n", "", charset.Error{Line: 2, Encoding: "UTF-8", IsEscape: true}},
		"Windows-1252 as Latin-1":         {"name\n\x8aimek\n", "latin1", charset.Error{Line: 2, Encoding: "latin1"}},
		"half a Korean character":         {"name\n\xb5\n", "EUC-KR", charset.Error{Line: 2, Encoding: "EUC-KR"}},
		"a mark before a code page":       {"\ufeffname\n\xfc\n", "windows-1252", charset.Error{Line: 2, Encoding: "UTF-8", IsMarked: true}},
		"a lone surrogate":                {"\xff\xfe\n\x00\x00\xd8a\x00", "", charset.Error{Line: 2, Encoding: "UTF-16LE", IsMarked: true}},
	} {
		_, err := charset.Decode([]byte(test.file), test.encoding)
		assert.Equal(t, &test.want, err, name)
	}
}

func TestNames(t *testing.T) {
	// Mappings of release 0.7.0 have these.
	for _, name := range strings.Fields("CP850 ISO-8859-2 Macintosh Windows-1250 Windows-1251 Windows-1252 Windows-1253 Windows-1254 " +
		"Windows-1255 Windows-1256 Windows-1257") {
		assert.NoError(t, charset.Check(name), name)
	}
	for _, name := range []string{"ANSI", "UTF-7"} {
		assert.ErrorContains(t, charset.Check(name), "give an IANA name", name)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00\n\x00"), "")
	f.Add([]byte("name\n\x8e\x52\x93"), "Shift_JIS")
	f.Fuzz(func(t *testing.T, file []byte, encoding string) {
		text, err := charset.Decode(file, encoding)
		assert.True(t, utf8.Valid(text), "whether %q is UTF-8", text)
		if err != nil && charset.Check(encoding) == nil {
			assert.ErrorAs(t, err, new(*charset.Error), "the refusal")
		}
	})
}
