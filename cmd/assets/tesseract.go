package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/engine/onnxwriter"
)

// tesseractLayers is the one architecture of Debian's models. They differ in the sizes of the layers.
const tesseractLayers = "Series Input Series Convolve 1x1 Tanh Maxpool 3x3 XYTranspose SummLSTM LSTM RTLReversed LSTM LSTM Softmax"

// convertTesseract converts the line recogniser of a traineddata file. The model takes one grey line, with ink at -1 and paper
// at 1, and returns probabilities for every third column. Its metadata holds the line's height and the classes.
func convertTesseract(file []byte, source string) ([]byte, error) {
	d, err := parseTrainedData(file)
	if err != nil {
		return nil, err
	}
	if layers := strings.Join(d.layers, " "); layers != tesseractLayers {
		return nil, fmt.Errorf("%w: its layers are %q", errTrainedData, layers)
	}
	g := &tesseractGraph{Graph: onnxwriter.New("tesseract", "gatehouse")}
	g.AddInput("x", onnxwriter.Float32, 1, 1, int64(d.height), -1)
	x := g.convolve("x", d.weights[0])
	x = g.apply("Transpose", []string{x}, listAttr("perm", 3, 0, 2, 1))
	x = g.apply("Squeeze", []string{x, g.list(1)}) // rows, columns, features
	// The first LSTM runs down each column and keeps its last output. The others run along the line.
	_, x = g.lstm(x, d.weights[1:5], "forward")
	x = g.apply("Transpose", []string{x}, listAttr("perm", 1, 0, 2))
	for i, direction := range []string{"forward", "reverse", "forward"} {
		x, _ = g.lstm(x, d.weights[5+4*i:][:4], direction)
		x = g.apply("Squeeze", []string{x, g.list(1)})
	}
	last := d.weights[len(d.weights)-1]
	x = g.apply("Squeeze", []string{x, g.list(1)})
	x = g.apply("Gemm", []string{x, g.columns(last, 0, last.inputs()), g.biases(last)}, onnxwriter.Attr{Name: "transB", Value: int64(1)})
	g.AddNode("Softmax", []string{x}, []string{"y"})
	g.AddOutput("y", onnxwriter.Float32, -1, int64(len(d.classes)))
	d.classes[0] = " "
	g.AddMetadata("classes", strings.Join(d.classes, "\n"))
	g.AddMetadata("height", strconv.Itoa(d.height))
	g.AddMetadata("source", source)
	return g.Marshal()
}

// tesseractGraph numbers its values. Each method returns the name of the value that it adds.
type tesseractGraph struct {
	*onnxwriter.Graph
	values int
}

func listAttr(name string, v ...int64) onnxwriter.Attr { return onnxwriter.Attr{Name: name, Value: v} }

func (m int8Matrix) inputs() int { return len(m.rows[0]) - 1 }

func (g *tesseractGraph) newName() string {
	g.values++
	return "v" + strconv.Itoa(g.values)
}

func (g *tesseractGraph) apply(op string, inputs []string, attrs ...onnxwriter.Attr) string {
	name := g.newName()
	g.AddNode(op, inputs, []string{name}, attrs...)
	return name
}

func (g *tesseractGraph) list(v ...int64) string {
	name := g.newName()
	g.AddInts(name, []int64{int64(len(v))}, v)
	return name
}

// columns adds some columns of a matrix. If it lacks them, Marshal fails.
func (g *tesseractGraph) columns(m int8Matrix, from, to int) string {
	var values []byte
	for _, row := range m.rows {
		if 0 <= from && from <= to && to <= len(row) {
			values = append(values, row[from:to]...)
		}
	}
	name := g.newName()
	g.AddQuantised(name, []int64{int64(len(m.rows)), int64(to - from)}, values, m.scales)
	return name
}

func (g *tesseractGraph) biases(m int8Matrix) string {
	return g.apply("Squeeze", []string{g.columns(m, m.inputs(), m.inputs()+1), g.list(1)})
}

// convolve works on the transposed line, because Tesseract stores a kernel by columns. It pads with grey where Tesseract pads with
// noise, and pools before the tanh, which gives the same for a ninth of the work.
func (g *tesseractGraph) convolve(x string, m int8Matrix) string {
	kernel := g.apply("Reshape", []string{g.columns(m, 0, m.inputs()), g.list(-1, 1, 3, 3)})
	x = g.apply("Transpose", []string{x}, listAttr("perm", 0, 1, 3, 2))
	x = g.apply("Conv", []string{x, kernel, g.biases(m)}, listAttr("pads", 1, 1, 1, 1))
	x = g.apply("MaxPool", []string{x}, listAttr("kernel_shape", 3, 3), listAttr("strides", 3, 3))
	return g.apply("Tanh", []string{x})
}

// lstm reorders Tesseract's gates (cell, input, forget, output) for ONNX (input, output, forget, cell).
func (g *tesseractGraph) lstm(x string, gates []int8Matrix, direction string) (all, last string) {
	m := int8Matrix{
		rows:   slices.Concat(gates[1].rows, gates[3].rows, gates[2].rows, gates[0].rows),
		scales: slices.Concat(gates[1].scales, gates[3].scales, gates[2].scales, gates[0].scales),
	}
	hidden := len(gates[0].rows)
	recurrent := m.inputs() - hidden
	biases := g.apply("Pad", []string{g.biases(m), g.list(0, int64(len(m.rows)))}) // ONNX has a second set.
	inputs := []string{x}
	for _, weights := range []string{g.columns(m, 0, recurrent), g.columns(m, recurrent, m.inputs()), biases} {
		inputs = append(inputs, g.apply("Unsqueeze", []string{weights, g.list(0)}))
	}
	all, last = g.newName(), g.newName()
	g.AddNode("LSTM", inputs, []string{all, last},
		onnxwriter.Attr{Name: "hidden_size", Value: int64(hidden)}, onnxwriter.Attr{Name: "direction", Value: direction})
	return all, last
}
