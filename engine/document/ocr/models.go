// Package ocr detects and recognises lines of text, in shapes that suit a GPU and within a budget for each picture.
// It does not know what the text means.
package ocr

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// firstFile is the first reader, which cmd/assets/first.py trains. It is in no pack, so that every pack has it.
//
//go:embed first.onnx
var firstFile []byte

// Models holds the models that find and read text. It is safe for concurrent use.
type Models struct {
	detector *onnx.Network
	spellers *spellers
	// First reads Latin print without its accents. It tells the lines apart, but no name, date or number is taken on its word.
	First *Recogniser
	// General is the pack's recogniser. It takes about thirty times as long as the other two.
	General *Recogniser
	// Western is General for Latin and Greek letters, in half the time. It is General itself if the pack's recogniser is a bank's own.
	Western *Recogniser
	// MRZ reads only MRZs. It is First if the pack has no such model.
	MRZ *Recogniser
}

// New prepares the text models of a pack, which are loaded on first use. readFile supplies the spellers; if it is nil, they read nothing.
func New(rt *onnx.Runtime, p *pack.Pack, readFile func(name string) ([]byte, error)) (*Models, error) {
	detector, err := findModel(p, pack.TextDetect)
	if err != nil {
		return nil, err
	}
	general, err := findModel(p, pack.TextRecognise)
	if err != nil {
		return nil, err
	}
	first := &pack.Model{Name: "text.first", File: pack.NewFile("first.onnx", firstFile), Task: pack.TextRecognise, Outputs: []string{"y"},
		Input: pack.Input{Name: "x", Layout: pack.NCHW, Height: 24, Colour: pack.Grey, Mean: []float32{0}, Std: []float32{255}}}
	m := &Models{
		detector: rt.NewNetwork(p, detector, compareTextBoxes, detectorSizes()...),
		spellers: &spellers{rt: rt, readFile: readFile, loaded: map[Script]*speller{}},
		First:    newRecogniser(rt.NewLineNetwork(first, firstFile, mrzClasses), smallModelCost),
		General:  newRecogniser(rt.NewLineNetwork(general, p.Bytes(general), mrzClasses), generalCost),
	}
	m.First.stretch = 1.4
	m.MRZ, m.Western = m.First, m.General
	if general.SHA256 == shrinkable {
		m.Western = newRecogniser(rt.NewShrunkLineNetwork(general, p.Bytes(general), mrzClasses, isWestern), westernCost)
		m.Western.stretch, m.Western.share = 1.25, 5.0/6 // A line keeps its columns, and loses only a part of its margin.
	}
	if len(p.Find(pack.MRZRecognise)) > 0 {
		mrzOnly, err := findModel(p, pack.MRZRecognise)
		if err != nil {
			return nil, err
		}
		m.MRZ = newRecogniser(rt.NewLineNetwork(mrzOnly, p.Bytes(mrzOnly), mrzClasses), smallModelCost)
	}
	return m, nil
}

// shrinkable is the SHA-256 of PP-OCRv6's small recogniser, the only one that is known to read as well after shrinking.
const shrinkable = "6f327246b50388f3c176ae304bd95767ea6dc0c9ae92153ef8cbe210b3c14884"

// isWestern reports whether a dictionary's entry is a Latin or Greek letter, or a sign that documents print beside them.
func isWestern(entry string) bool {
	const firstSymbol = 0x2100 // Letters and punctuation come before it.
	r, size := utf8.DecodeRuneInString(entry)
	return size > 0 && (r < firstSymbol || strings.ContainsRune(lookAlikes+"№", r))
}

func findModel(p *pack.Pack, task pack.Task) (*pack.Model, error) {
	m, err := p.FindOne(task)
	if err != nil {
		return nil, err
	}
	if len(m.Outputs) != 1 || m.Input.Batch > 1 || m.Input.Width != 0 || m.Input.Layout != pack.NCHW {
		return nil, fmt.Errorf("%s: %w: a %s model must take NCHW input of any width with batch size 1 or dynamic, and have one output",
			m.File.Name, ErrUnsuitable, task)
	}
	return m, nil
}

// Networks returns each model once.
func (m *Models) Networks() []*onnx.Network {
	return slices.Compact([]*onnx.Network{m.detector, m.General.Network, m.Western.Network, m.First.Network, m.MRZ.Network})
}

// ErrUnsuitable is returned for a model that the document reader cannot use.
var ErrUnsuitable = errors.New("model is incompatible with the document pipeline")
