package document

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

// textModels holds the models that find and read text. It is safe for concurrent use.
type textModels struct {
	detector *onnx.Network
	// first reads Latin print without its accents. It tells the lines apart, but no value is taken on its word.
	first *recogniser
	// general is the pack's recogniser. It takes forty times as long as the other two.
	general *recogniser
	// mrzOnly reads only MRZs. It is general if the pack has no such model.
	mrzOnly *recogniser
}

// newTextModels prepares the text models of a pack, which are loaded on first use.
func newTextModels(rt *onnx.Runtime, p *pack.Pack) (*textModels, error) {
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
	m := &textModels{
		detector: rt.NewNetwork(p, detector, detectorSizes()...),
		first:    newRecogniser(rt, first, firstFile, smallModelCost),
		general:  newRecogniser(rt, general, p.Bytes(general), generalCost),
	}
	m.mrzOnly = m.general
	if len(p.Find(pack.MRZRecognise)) > 0 {
		mrzOnly, err := findModel(p, pack.MRZRecognise)
		if err != nil {
			return nil, err
		}
		m.mrzOnly = newRecogniser(rt, mrzOnly, p.Bytes(mrzOnly), smallModelCost)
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

// networks returns each model once.
func (m *textModels) networks() []*onnx.Network {
	return slices.Compact([]*onnx.Network{m.detector, m.first.Network, m.general.Network, m.mrzOnly.Network})
}

// ErrUnsuitable is returned for a model that the document reader cannot use.
var ErrUnsuitable = errors.New("model is incompatible with the document pipeline")
