package ocr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"weak"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Script names a speller: a recogniser for letters that the general one lacks. The spellers are in no pack, so that every pack
// has them. They run only on the CPU.
type Script string

// These are the spellers, which cmd/assets converts from Tesseract's models.
const (
	Cyrillic   Script = "cyrillic"
	Vietnamese Script = "vietnamese"
	Latin      Script = "latin"
)

// Alphabet is what a name may be written in.
type Alphabet struct {
	Script  Script
	Letters string // capitals
}

// cost returns the cost of one framing of a line that is as wide as it is high.
func (s Script) cost() float64 {
	if s == Latin {
		return 1.6
	}
	return 1.1
}

// framings returns the ways in which a line is shown to the speller, the best first. Their errors differ.
func (s Script) framings() []framing {
	if s == Cyrillic {
		return []framing{{0.5, 0.5, 0.2, 1.1}, {0.3, 0.35, 0.15, 1}, {0.7, 0.55, 0.3, 1.2}, {0.4, 0.4, 0.1, 0.85}}
	}
	return []framing{{0.7, 0.55, 0.2, 1}, {0.58, 0.42, 0.15, 1}, {0.85, 0.6, 0.3, 1.15}, {0.62, 0.7, 0.1, 0.95}}
}

type speller struct {
	*onnx.Session
	classes []string
	height  int
}

// spellers loads each speller when the first name needs it.
type spellers struct {
	rt       *onnx.Runtime
	readFile func(name string) ([]byte, error)
	mu       sync.Mutex
	loaded   map[Script]*speller // nil once closed
}

func (all *spellers) load(script Script) (*speller, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.loaded == nil {
		return nil, onnx.ErrClosed
	}
	if s := all.loaded[script]; s != nil {
		return s, nil
	}
	file, err := all.readFile("spellers/" + string(script) + ".onnx")
	if err != nil {
		return nil, fmt.Errorf("%s speller: %w", script, err)
	}
	session := all.rt.NewSession("text."+string(script), file, "x", []string{"y"})
	classes, classesErr := session.Metadata("classes")
	rows, rowsErr := session.Metadata("height")
	height, err := strconv.Atoi(rows)
	if err := cmp.Or(classesErr, rowsErr, err); err != nil {
		return nil, errors.Join(err, session.Close())
	}
	all.loaded[script] = &speller{session, strings.Split(classes, "\n"), height}
	return all.loaded[script], nil
}

// CloseSpellers frees the spellers. They are not among Networks, because those are loaded ahead of their use.
func (m *Models) CloseSpellers() (err error) {
	m.spellers.mu.Lock()
	defer m.spellers.mu.Unlock()
	for _, s := range m.spellers.loaded {
		err = errors.Join(err, s.Close())
	}
	m.spellers.loaded = nil
	return err
}

type spellingKey struct {
	p        weak.Pointer[picture.Picture]
	box      geom.Box
	flipped  bool
	alphabet Alphabet
	framings int
}

// Spell reads a line in an alphabet. It is not told what the line should say, and so cannot be talked into it.
func (w *Work) Spell(ctx context.Context, a Alphabet, p *picture.Picture, b geom.Box, flipped bool) Spelling {
	return w.spell(ctx, p, spellingKey{weak.Make(p), b, flipped, a, len(a.Script.framings())})
}

// Skim is like Spell at a quarter of the cost. It only tells whether a line is worth spelling.
func (w *Work) Skim(ctx context.Context, a Alphabet, p *picture.Picture, b geom.Box, flipped bool) string {
	return w.spell(ctx, p, spellingKey{weak.Make(p), b, flipped, a, 1}).Text
}

func (w *Work) spell(ctx context.Context, p *picture.Picture, key spellingKey) Spelling {
	const maxRatio = 40 // about 60 capitals
	script, ratio := key.alphabet.Script, key.box.Ratio()
	if w.spellers.readFile == nil || script == "" || ratio > maxRatio || !w.charge(ctx, key, script.cost()*ratio*float64(key.framings)) {
		return Spelling{}
	}
	if known, ok := w.spelled[key]; ok {
		return known
	}
	line := newStrip(p, key.box, key.flipped)
	model, err := w.spellers.load(script)
	if err != nil || line == nil {
		w.err = err
		return Spelling{}
	}
	v := newVote(key.alphabet, model.classes)
	for _, f := range script.framings()[:key.framings] {
		input := line.frame(f, model.height)
		w.err = model.Run(ctx, []int64{1, 1, int64(model.height), int64(len(input) / model.height)}, input, func(out []onnx.Output) error {
			v.addOutput(out[0].Data)
			return nil
		})
		if w.err != nil {
			return Spelling{}
		}
	}
	w.spelled[key] = v.decide(line)
	return w.spelled[key]
}
