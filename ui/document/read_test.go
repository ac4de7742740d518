package document

import (
	"bytes"
	"compress/zlib"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"
)

// reader reads back the PDF files of this package, so that most tests need no other program.
type reader struct {
	t       testing.TB
	data    []byte
	offsets []int
}

var (
	references = regexp.MustCompile(`(\d+) 0 R`)
	fontNames  = regexp.MustCompile(`/(F\d+) (\d+) 0 R`)
	mappings   = regexp.MustCompile(`(?m)^<(\w{4})> <(\w+)>$`)
	shown      = regexp.MustCompile(`/(F\d+) [^\[]*\[([^\]]*)\]TJ|ET\n`)
	hexStrings = regexp.MustCompile(`<(\w*)>`)
)

func (r *reader) object(number string) []byte {
	n, _ := strconv.Atoi(number)
	body, ok := bytes.CutPrefix(r.data[r.offsets[n]:], fmt.Appendf(nil, "%d 0 obj\n", n))
	if !ok {
		r.t.Fatalf("object %d is not where the cross-reference table says", n)
	}
	return body
}

// dictionary returns the first line of an object.
func (r *reader) dictionary(number string) string {
	first, _, _ := bytes.Cut(r.object(number), []byte("\n"))
	return string(first)
}

// follow returns the number of the object that a dictionary refers to under key.
func (r *reader) follow(dictionary, key string) string {
	_, rest, _ := strings.Cut(dictionary, "/"+key+" ")
	number, _, _ := strings.Cut(rest, " ")
	return number
}

func (r *reader) stream(number string) string {
	_, data, _ := bytes.Cut(r.object(number), []byte("\nstream\n"))
	z, err := zlib.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(z)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return string(data)
}

func hexUnits(s string) (units []uint16) {
	for ; s != ""; s = s[4:] {
		u, _ := strconv.ParseUint(s[:4], 16, 16)
		units = append(units, uint16(u))
	}
	return units
}

// pageTexts returns the lines of each page in the order in which they are drawn, each from left to right.
func pageTexts(t testing.TB, data []byte) (pages []string) {
	r := &reader{t: t, data: data}
	tail := string(data[bytes.LastIndex(data, []byte("\nxref\n"))+1:])
	for _, entry := range strings.Split(tail[:strings.Index(tail, "\ntrailer")], "\n")[2:] {
		offset, _ := strconv.Atoi(entry[:10])
		r.offsets = append(r.offsets, offset)
	}
	texts := map[string]map[uint16]string{}
	for _, kid := range references.FindAllStringSubmatch(r.dictionary(r.follow(r.dictionary(r.follow(tail, "Root")), "Pages")), -1) {
		page := r.dictionary(kid[1])
		for _, font := range fontNames.FindAllStringSubmatch(r.dictionary(r.follow(page, "Resources")), -1) {
			if texts[font[1]] == nil {
				texts[font[1]] = map[uint16]string{}
				for _, m := range mappings.FindAllStringSubmatch(r.stream(r.follow(r.dictionary(font[2]), "ToUnicode")), -1) {
					texts[font[1]][hexUnits(m[1])[0]] = string(utf16.Decode(hexUnits(m[2])))
				}
			}
		}
		var b strings.Builder
		for _, span := range shown.FindAllStringSubmatch(r.stream(r.follow(page, "Contents")), -1) {
			if span[1] == "" {
				b.WriteByte('\n')
			}
			for _, codes := range hexStrings.FindAllStringSubmatch(span[2], -1) {
				for _, code := range hexUnits(codes[1]) {
					b.WriteString(texts[span[1]][code])
				}
			}
		}
		pages = append(pages, b.String())
	}
	return pages
}
