package main

import (
	_ "embed"
	"fmt"
	"slices"

	"gatehouse/engine/onnxwriter"
)

// coverWeights holds the linear layer that covers.py fits.
//
//go:embed covers.json
var coverWeights []byte

// sceneWeights holds the linear layer that scenes.py fits.
//
//go:embed scenes.json
var sceneWeights []byte

const (
	// imageNetAnimals is the number of ImageNet's classes, from the first, that are animals.
	imageNetAnimals = 398
	// visibilitySide is the side of the input, which is a little more than an aligned face has.
	visibilitySide = 160
)

// convertVisibility builds the model of pack.FaceVisibility from timm's MobileNetV3-Large. The network's own classes tell an
// animal, and a linear layer on its features tells a mask and dark glasses. Another tells a screen or a print in a whole picture.
func convertVisibility(b []byte, source string) ([]byte, error) {
	weights, err := readSafetensors(b)
	if err != nil {
		return nil, err
	}
	for name, file := range map[string][]byte{"covers": coverWeights, "scenes": sceneWeights} {
		var layer struct {
			Weight [][]float32 `json:"weight"`
			Bias   []float32   `json:"bias"`
		}
		if err := decodeStrictly(file, &layer); err != nil {
			return nil, fmt.Errorf("%s.json: %w", name, err)
		}
		weights[name+".weight"] = torchTensor{[]int64{int64(len(layer.Weight)), int64(len(layer.Weight[0]))}, slices.Concat(layer.Weight...)}
		weights[name+".bias"] = torchTensor{[]int64{int64(len(layer.Bias))}, layer.Bias}
	}
	weights["animals.weight"] = torchTensor{[]int64{1, 1000}, append(slices.Repeat([]float32{1}, imageNetAnimals), make([]float32, 1000-imageNetAnimals)...)}

	n := &mobileNet{torchLayers{g: onnxwriter.New("MobileNetV3", "gatehouse cmd/assets"), half: true, unused: weights}}
	n.g.AddMetadata("converted_from", source)
	n.g.AddMetadata("changes", "safetensors to ONNX; float16 weights; the animal classes summed; layers for masks, dark glasses and screens added")
	n.g.AddInput("input", onnxwriter.Float32, -1, 3, visibilitySide, visibilitySide)
	classes := n.classify("input")
	// Halfway through the network, the map of 10×10 features still says what is where. Rows 3 to 5 are the eyes, and the rest is the mouth.
	const middle = "blocks.4.1.bn2.activation"
	bands := []string{n.band(middle, "eyes", 3, 6), n.band(middle, "mouth", 6, 10)}
	features := n.node("Concat", "features", bands, onnxwriter.Attr{Name: "axis", Value: int64(1)})
	animal := n.linear(n.node("Softmax", "probabilities", []string{classes}), "animals", "animal")
	covered := n.node("Sigmoid", "covered", []string{n.linear(features, "covers", "covers")})
	n.g.AddOutput(n.node("Concat", "output", []string{animal, covered}, onnxwriter.Attr{Name: "axis", Value: int64(1)}), onnxwriter.Float32, -1, 3)
	n.g.AddOutput(n.linear(n.node("Flatten", "pooled", []string{"pool"}), "scenes", "scene"), onnxwriter.Float32, -1, 1)
	return n.marshal()
}

// mobileNet writes the blocks of MobileNetV3-Large. Their widths, kernels and squeeze-and-excitation modules follow from the weights.
type mobileNet struct{ torchLayers }

// classify returns the logits of ImageNet's classes.
func (n *mobileNet) classify(x string) string {
	x = n.unit(x, "conv_stem", "bn1", 2, "HardSwish")
	y := n.unit(x, "blocks.0.0.conv_dw", "blocks.0.0.bn1", 1, "Relu")
	x = n.node("Add", "blocks.0.0", []string{x, n.unit(y, "blocks.0.0.conv_pw", "blocks.0.0.bn2", 1, "")})
	for i, stage := range []struct {
		stride     int64
		activation string
	}{{2, "Relu"}, {2, "Relu"}, {2, "HardSwish"}, {1, "HardSwish"}, {2, "HardSwish"}} {
		x = n.block(x, fmt.Sprintf("blocks.%d.0", i+1), stage.stride, stage.activation)
		for k := 1; n.has(fmt.Sprintf("blocks.%d.%d.conv_pw.weight", i+1, k)); k++ {
			layer := fmt.Sprintf("blocks.%d.%d", i+1, k)
			x = n.node("Add", layer, []string{x, n.block(x, layer, 1, stage.activation)})
		}
	}
	x = n.node("GlobalAveragePool", "pool", []string{n.unit(x, "blocks.6.0.conv", "blocks.6.0.bn1", 1, "HardSwish")})
	head := n.node("Flatten", "head", []string{n.node("HardSwish", "conv_head.activation", []string{n.conv(x, "conv_head", 1, 0)})})
	return n.linear(head, "classifier", "classes")
}

// band returns the mean of each feature over some rows of the map x, without the two columns at each side.
func (n *mobileNet) band(x, name string, top, bottom int64) string {
	in := []string{x, name + ".starts", name + ".ends", name + ".axes"}
	for i, v := range [][]int64{{top, 2}, {bottom, -2}, {2, 3}} {
		n.g.AddInts(in[i+1], []int64{2}, v)
	}
	return n.node("Flatten", name, []string{n.node("GlobalAveragePool", name+".mean", []string{n.node("Slice", name+".rows", in)})})
}

// unit adds a convolution, a batch norm and, unless it is empty, an activation.
func (n *mobileNet) unit(x, conv, norm string, stride int64, activation string) string {
	x = n.batchNorm(n.conv(x, conv, stride, keepSize), norm)
	if activation == "" {
		return x
	}
	return n.node(activation, norm+".activation", []string{x})
}

// block adds an inverted bottleneck.
func (n *mobileNet) block(x, layer string, stride int64, activation string) string {
	x = n.unit(x, layer+".conv_pw", layer+".bn1", 1, activation)
	x = n.unit(x, layer+".conv_dw", layer+".bn2", stride, activation)
	if se := layer + ".se"; n.has(se + ".conv_reduce.weight") {
		y := n.conv(n.node("GlobalAveragePool", se+".pool", []string{x}), se+".conv_reduce", 1, 0)
		y = n.conv(n.node("Relu", se+".relu", []string{y}), se+".conv_expand", 1, 0)
		x = n.node("Mul", se, []string{x, n.node("HardSigmoid", se+".gate", []string{y}, onnxwriter.Attr{Name: "alpha", Value: float32(1.0 / 6)})})
	}
	return n.unit(x, layer+".conv_pwl", layer+".bn3", 1, "")
}
