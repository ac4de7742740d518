package document

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// Result describes a rendered PDF file.
type Result struct {
	Pages int
	// Missing are the characters that no font has, in ascending order. The file shows each by its code point,
	// and lists them on its first page.
	Missing []rune
	// Damaged names the fonts whose damage showed only while rendering. The file was rendered without them.
	Damaged []error
}

// PDF writes d as a PDF file with A4 pages. It writes to w only once the file is complete.
func PDF(ctx context.Context, w io.Writer, d *Document, fonts *Fonts) (Result, error) {
	var damaged []error
	broken := map[string]bool{}
	for {
		s, err := newShaper(fonts, broken)
		if err != nil {
			return Result{}, fmt.Errorf("reading the built-in fonts: %w", err)
		}
		f, err := render(ctx, d, s)
		if bad, ok := errors.AsType[*fontError](err); ok && !s.isBuiltIn(bad.path) {
			broken[bad.path], damaged = true, append(damaged, err)
			continue
		}
		if err == nil {
			_, err = f.out.WriteTo(w)
		}
		if err != nil {
			return Result{}, fmt.Errorf("writing the PDF file: %w", err)
		}
		return Result{Pages: len(f.pages), Missing: slices.Sorted(maps.Keys(s.missing)), Damaged: damaged}, nil
	}
}

func (s *shaper) isBuiltIn(path string) bool {
	return slices.ContainsFunc(s.builtIn[regular], func(t *typeface) bool { return t.path == path })
}

func render(ctx context.Context, d *Document, s *shaper) (*file, error) {
	body := layout{shaper: s}
	for i, section := range slices.Concat([]Section{{Blocks: d.Summary}}, d.Sections) {
		if i > 0 {
			body.section(i, section)
		}
		for _, b := range section.Blocks {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			body.block(b)
		}
	}
	running := s.running(d)
	// The top comes last, when all missing characters are known.
	top := layout{shaper: s}
	top.title(d)
	if len(s.missing) > 0 {
		top.block(missingNotice(slices.Sorted(maps.Keys(s.missing))))
	}
	if s.err != nil {
		return nil, s.err
	}
	p := paginator{shaper: s, file: newFile()}
	if err := p.place(ctx, append(top.rows, body.rows...)); err != nil {
		return nil, err
	}
	p.decorate(running)
	return p.file, p.file.finish(d)
}
