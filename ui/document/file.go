package document

import (
	"bytes"
	"compress/zlib"
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode/utf16"
)

// file is the object structure of a PDF file (ISO 32000-1). A document's text enters it only as hexadecimal
// strings, so no text can become syntax.
type file struct {
	out     bytes.Buffer
	offsets []int // of each object
	deflate *zlib.Writer

	pages     []*page
	bookmarks []bookmark
	fonts     []*embeddedFont
	images    []ref
}

// ref is the number of an object.
type ref int

func (r ref) String() string { return fmt.Sprintf("%d 0 R", int(r)) }

// bookmark is an entry in the viewer's table of contents.
type bookmark struct {
	title string
	page  ref
	y     float64
}

func newFile() *file {
	f := &file{deflate: zlib.NewWriter(nil)}
	f.out.WriteString("%PDF-1.7\n%\xe2\xe3\xcf\xd3\n") // the second line marks the file as binary
	return f
}

// reserve returns the number of an object that is written later.
func (f *file) reserve() ref {
	f.offsets = append(f.offsets, 0)
	return ref(len(f.offsets))
}

func (f *file) set(r ref, format string, args ...any) ref {
	f.offsets[r-1] = f.out.Len()
	fmt.Fprintf(&f.out, "%d 0 obj\n%s\nendobj\n", int(r), fmt.Sprintf(format, args...))
	return r
}

func (f *file) add(format string, args ...any) ref { return f.set(f.reserve(), format, args...) }

func (f *file) addStream(entries string, data []byte) ref {
	return f.add("<<%s/Length %d>>\nstream\n%s\nendstream", entries, len(data), data)
}

func (f *file) addCompressed(entries string, data []byte) ref {
	var b bytes.Buffer
	f.deflate.Reset(&b)
	f.deflate.Write(data) // writing to memory cannot fail
	f.deflate.Close()
	return f.addStream(entries+"/Filter/FlateDecode", b.Bytes())
}

func utf16Hex(s string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(s)) {
		fmt.Fprintf(&b, "%04X", unit)
	}
	return b.String()
}

// textString returns s as a PDF string.
func textString(s string) string { return "<FEFF" + utf16Hex(s) + ">" }

// finish writes the fonts, the pages and the metadata.
func (f *file) finish(d *Document) error {
	var fonts, images, kids strings.Builder
	for _, e := range f.fonts {
		r, err := e.write(f)
		if err != nil {
			return err
		}
		fmt.Fprintf(&fonts, "/F%d %v", e.number, r)
	}
	for i, r := range f.images {
		fmt.Fprintf(&images, "/I%d %v", i, r)
	}
	resources, tree := f.add("<</Font<<%s>>/XObject<<%s>>>>", &fonts, &images), f.reserve()
	for _, p := range f.pages {
		f.set(p.ref, "<</Type/Page/Parent %v/MediaBox[0 0 %v %v]/Resources %v/Contents %v>>", tree, pageWidth, pageHeight, resources,
			f.addCompressed("", p.content.Bytes()))
		fmt.Fprintf(&kids, "%v ", p.ref)
	}
	f.set(tree, "<</Type/Pages/Count %d/Kids[%s]>>", len(f.pages), &kids)
	catalog := f.add("<</Type/Catalog/Pages %v/Lang(%s)/ViewerPreferences<</DisplayDocTitle true>>%s>>", tree, d.language(), f.outline())
	created := ""
	if !d.Created.IsZero() {
		created = d.Created.UTC().Format("/CreationDate(D:20060102150405Z)")
	}
	info := f.add("<</Title%s/Subject%s/Author%s/Producer(Gatehouse)%s>>",
		textString(oneLine(d.Title)), textString(oneLine(d.Subtitle)), textString(oneLine(d.Issuer)), created)

	start, id := f.out.Len(), sha256.Sum256(f.out.Bytes())
	fmt.Fprintf(&f.out, "xref\n0 %d\n0000000000 65535 f \n", len(f.offsets)+1)
	for _, offset := range f.offsets {
		fmt.Fprintf(&f.out, "%010d 00000 n \n", offset)
	}
	fmt.Fprintf(&f.out, "trailer\n<</Size %d/Root %v/Info %v/ID[<%X><%X>]>>\nstartxref\n%d\n%%%%EOF\n",
		len(f.offsets)+1, catalog, info, id[:16], id[:16], start)
	return nil
}

// outline writes the bookmarks and returns the catalog's entry for them.
func (f *file) outline() string {
	if len(f.bookmarks) == 0 {
		return ""
	}
	root := f.reserve()
	first, last := root+1, root+ref(len(f.bookmarks))
	for i, b := range f.bookmarks {
		self, links := first+ref(i), ""
		if self > first {
			links += fmt.Sprintf("/Prev %v", self-1)
		}
		if self < last {
			links += fmt.Sprintf("/Next %v", self+1)
		}
		f.add("<</Title%s/Parent %v%s/Dest[%v/XYZ null %.2f null]>>", textString(b.title), root, links, b.page, pageHeight-b.y)
	}
	return fmt.Sprintf("/Outlines %v", f.set(root, "<</Type/Outlines/First %v/Last %v/Count %d>>", first, last, len(f.bookmarks)))
}
