// Package ocr detects and recognises lines of text, in shapes that suit a GPU and within a budget for each picture.
// It does not know what the text means.
package ocr

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"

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
		detector: rt.NewNetwork(p, detector, detectorSizes()...),
		spellers: &spellers{rt: rt, readFile: readFile, loaded: map[Script]*speller{}},
		First:    newRecogniser(rt, first, firstFile, smallModelCost),
		General:  newRecogniser(rt, general, p.Bytes(general), generalCost),
	}
	m.First.stretch = 1.4
	m.MRZ = m.First
	if len(p.Find(pack.MRZRecognise)) > 0 {
		mrzOnly, err := findModel(p, pack.MRZRecognise)
		if err != nil {
			return nil, err
		}
		m.MRZ = newRecogniser(rt, mrzOnly, p.Bytes(mrzOnly), smallModelCost)
	}
	return m, nil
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
	return slices.Compact([]*onnx.Network{m.detector, m.General.Network, m.First.Network, m.MRZ.Network})
}

// ErrUnsuitable is returned for a model that the document reader cannot use.
var ErrUnsuitable = errors.New("model is incompatible with the document pipeline")
