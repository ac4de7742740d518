package document

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
)

// maxFontBytes is above the size of a collection of all Chinese, Japanese and Korean fonts of a family.
const maxFontBytes = 256 << 20

// Fonts are the built-in fonts and those of a folder. They are read at first use, and are safe for concurrent use.
type Fonts struct {
	builtIn func() ([]*typeface, error)
	folder  func() ([]*typeface, []error)
}

// NewFonts returns the built-in fonts for Latin, Greek, Cyrillic, Arabic and Hebrew, whose files read returns by name.
// Other characters come from the .ttf, .otf and .ttc files in dir and below it, unless dir is empty.
func NewFonts(read func(name string) ([]byte, error), dir string) *Fonts {
	return &Fonts{
		builtIn: sync.OnceValues(func() ([]*typeface, error) { return readBuiltIn(read) }),
		folder:  sync.OnceValues(func() ([]*typeface, []error) { return readFolder(dir) }),
	}
}

// Problems reads the folder and names each file in it that cannot be used. Documents are rendered without those.
func (f *Fonts) Problems() []error {
	_, problems := f.folder()
	return slices.Clone(problems)
}

// cut is a style within a family of fonts.
type cut uint8

const (
	regular cut = iota
	bold
	mono
)

// typeface is a font file. It is never modified.
type typeface struct {
	*font.Font
	path string
	data []byte
	cut  cut
	// isCFF says that the outlines are PostScript ones, not TrueType.
	isCFF bool
}

// fontError is a failure that one font file caused.
type fontError struct {
	path string
	err  error
}

func (e *fontError) Error() string {
	return fmt.Sprintf("the font %s cannot be used: %v: replace or remove it", e.path, e.err)
}

func (e *fontError) Unwrap() error { return e.err }

// guard runs work on a font. The font libraries panic on some damaged files, which must not stop a node.
func guard(path string, work func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("it is damaged (%v)", p)
		}
		if err != nil {
			err = &fontError{path, err}
		}
	}()
	return work()
}

func readBuiltIn(read func(name string) ([]byte, error)) ([]*typeface, error) {
	var all []*typeface
	for _, f := range []struct {
		name string
		cut  cut
	}{
		{"NotoSans-Regular.ttf", regular}, {"NotoSansArabic-Regular.ttf", regular}, {"NotoSansHebrew-Regular.ttf", regular},
		{"NotoSansMono-Regular.ttf", mono}, // also has the arrows and mathematical signs that the others lack
		{"NotoSans-Bold.ttf", bold}, {"NotoSansArabic-Bold.ttf", bold}, {"NotoSansHebrew-Bold.ttf", bold},
	} {
		data, err := read(f.name)
		if err != nil {
			return nil, err
		}
		t, err := parseTypeface(f.name, data)
		if err != nil {
			return nil, err
		}
		t.cut = f.cut
		all = append(all, t)
	}
	return all, nil
}

// readFolder returns the usable fonts below dir, upright ones of normal weight first.
func readFolder(dir string) (all []*typeface, problems []error) {
	if dir == "" {
		return nil, nil
	}
	// The final separator makes the walk follow dir itself if it is a symbolic link.
	err := filepath.WalkDir(filepath.Clean(dir)+string(filepath.Separator), func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			problems = append(problems, fmt.Errorf("the fonts folder cannot be read: %w", err))
			return nil
		}
		if e.IsDir() || strings.HasPrefix(e.Name(), ".") {
			return nil
		}
		switch strings.ToLower(filepath.Ext(path)) {
		case ".ttf", ".otf", ".ttc", ".otc":
			if t, err := readTypeface(path); err != nil {
				problems = append(problems, err)
			} else {
				all = append(all, t)
			}
		case ".woff", ".woff2", ".zip":
			problems = append(problems, &fontError{path, errors.New("only .ttf, .otf and .ttc files are read")})
		}
		return nil
	})
	if err != nil {
		problems = append(problems, err)
	}
	slices.SortStableFunc(all, func(a, b *typeface) int { return cmp.Compare(a.oddness(), b.oddness()) })
	return all, problems
}

// oddness is the distance of a font from an upright one of normal weight.
func (t *typeface) oddness() float64 {
	aspect := t.Describe().Aspect
	distance := math.Abs(float64(aspect.Weight - font.WeightNormal))
	if aspect.Style == font.StyleItalic {
		distance += float64(font.WeightBlack)
	}
	return distance
}

func readTypeface(path string) (*typeface, error) {
	info, err := os.Stat(path)
	if err == nil && (!info.Mode().IsRegular() || info.Size() > maxFontBytes) {
		err = fmt.Errorf("it is not a file of at most %d MB", maxFontBytes>>20)
	}
	var data []byte
	if err == nil {
		data, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, &fontError{path, err}
	}
	t, err := parseTypeface(path, data)
	if err != nil {
		return nil, err
	}
	// A font that cannot be embedded is better named now than in every document.
	_, err = t.subset([]uint16{0})
	return t, err
}

// parseTypeface reads a font, or the first font of a collection.
func parseTypeface(path string, data []byte) (*typeface, error) {
	t := &typeface{path: path, data: data}
	return t, guard(path, func() error {
		if !hasWholeTables(data) {
			return errors.New("it is cut short, or is not an OpenType font")
		}
		loaders, err := opentype.NewLoaders(bytes.NewReader(data))
		if err != nil {
			return err
		}
		has := func(table string) bool { return loaders[0].HasTable(opentype.MustNewTag(table)) }
		if has("COLR") || has("CBDT") || has("sbix") || has("SVG ") {
			return errors.New("it is a colour font")
		}
		t.isCFF = has("CFF ") || has("CFF2")
		t.Font, err = font.NewFont(loaders[0])
		return err
	})
}

// hasWholeTables reports whether the tables of the first font lie within the file. The parser would allocate
// whatever length a damaged directory claims.
func hasWholeTables(data []byte) bool {
	const header, record = 12, 16
	directory := data
	if bytes.HasPrefix(data, []byte("ttcf")) && len(data) >= header+4 {
		directory = data[min(int(binary.BigEndian.Uint32(data[header:])), len(data)):]
	}
	if len(directory) < header || !slices.Contains([]string{"\x00\x01\x00\x00", "OTTO", "true"}, string(directory[:4])) {
		return false
	}
	end := header + record*int(binary.BigEndian.Uint16(directory[4:]))
	if end > len(directory) {
		return false
	}
	for r := range slices.Chunk(directory[header:end], record) {
		if offset, length := binary.BigEndian.Uint32(r[8:]), binary.BigEndian.Uint32(r[12:]); int(offset)+int(length) > len(data) {
			return false
		}
	}
	return true
}
