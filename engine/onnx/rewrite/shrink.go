package rewrite

import (
	"errors"
	"slices"
	"strings"
)

// ShrunkHeight is the height of a line, in pixels, for the result of ShrinkRecogniser.
const ShrunkHeight = 32

// Field numbers of onnx.proto.
const (
	modelMetadata, entryKey, entryValue = 14, 1, 2
	typeShape, shapeDim, dimValue       = 2, 1, 1
)

// ShrinkRecogniser makes a recogniser of PaddleOCR cheaper, on any device. The result takes colour lines of ShrunkHeight instead of 48
// pixels, and knows only the entries of the dictionary that keep accepts. key names the dictionary in the metadata.
func ShrinkRecogniser(model []byte, input, output, key string, keep func(entry string) bool) ([]byte, error) {
	g, err := parseGraph(model, "shrunk.")
	if err != nil {
		return nil, err
	}
	classes := g.shrinkDictionary(key, keep)

	nodes := g.takeNodes()
	pool, head := slices.IndexFunc(nodes, func(n node) bool { return n.is("AveragePool") }), -1
	for i, n := range nodes {
		if n.is("MatMul") && i+1 < len(nodes) && nodes[i+1].is("Add") {
			head = i
		}
	}
	if classes == nil || pool < 0 || head < 0 || !slices.Equal(nodes[pool].ints("kernel_shape"), []int64{3, 2}) {
		return nil, errors.New("the recogniser is not built like those of PaddleOCR")
	}

	// The pool joins the three rows that remain of 48. The runtime folds the choice of classes into the weights.
	nodes[pool] = nodes[pool].withInts("kernel_shape", 2, 2).withInts("strides", 2, 2)
	kept := g.ints(classes...)
	g.nodes = append(g.nodes, nodes[:head]...)
	nodes[head].inputs[1] = g.add(op("Gather", nodes[head].inputs[1], kept).withInt("axis", 1))
	nodes[head+1].inputs[1] = g.add(op("Gather", nodes[head+1].inputs[1], kept))
	g.nodes = append(g.nodes, nodes[head:]...)
	g.redeclare(input, 0, 3, ShrunkHeight, 0)
	g.redeclare(output)
	return g.marshal(), nil
}

// shrinkDictionary rewrites the dictionary, and returns the classes that remain: the blank, the entries, and the space.
func (g *graph) shrinkDictionary(key string, keep func(string) bool) []int64 {
	i := slices.IndexFunc(g.model, func(f field) bool { return f.number == modelMetadata && f.message().get(entryKey).text() == key })
	if i < 0 {
		return nil
	}

	all, classes := strings.Split(g.model[i].message().get(entryValue).text(), "\n"), []int64{0}
	var entries []string
	for k, entry := range all {
		if keep(entry) {
			entries, classes = append(entries, entry), append(classes, int64(k+1))
		}
	}
	g.model[i] = bytesField(modelMetadata, appendBytes(appendBytes(nil, entryKey, []byte(key)), entryValue, []byte(strings.Join(entries, "\n"))))
	return append(classes, int64(len(all)+1))
}
