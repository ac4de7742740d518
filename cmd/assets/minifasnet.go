package main

import (
	"fmt"

	"gatehouse/engine/onnxwriter"
)

// The input side and the classes of the published MiniFASNet models.
const (
	miniFASNetSide    = 80
	miniFASNetClasses = 3
)

// convertMiniFASNet turns a PyTorch state dictionary of MiniFASNet into an ONNX model
// that returns logits. The widths of the layers, the number of residual blocks and the
// squeeze-and-excitation modules follow from the weights, so it serves V2 and V1SE alike.
func convertMiniFASNet(b []byte, source string) ([]byte, error) {
	weights, err := readStateDict(b)
	if err != nil {
		return nil, err
	}
	n := &miniFASNet{torchLayers{g: onnxwriter.New("MiniFASNet", "gatehouse cmd/assets"), prefix: dataParallel, unused: weights}}
	n.g.AddMetadata("converted_from", source)
	n.g.AddInput("input", onnxwriter.Float32, -1, 3, miniFASNetSide, miniFASNetSide)
	x := n.activated("input", "conv1", 2, 1)
	x = n.activated(x, "conv2_dw", 1, 1)
	for _, stage := range [][2]string{{"conv_23", "conv_3"}, {"conv_34", "conv_4"}, {"conv_45", "conv_5"}} {
		x = n.residuals(n.bottleneck(x, stage[0], 2), stage[1])
	}
	x = n.activated(x, "conv_6_sep", 1, 0)
	x = n.normalised(x, "conv_6_dw", 1, 0)
	x = n.node("Flatten", "flatten", []string{x})
	x = n.batchNorm(n.linear(x, "linear", "linear"), "bn")
	n.g.AddOutput(n.linear(x, "prob", "output"), onnxwriter.Float32, -1, miniFASNetClasses)
	return n.marshal()
}

// miniFASNet writes the blocks of the model.
type miniFASNet struct{ torchLayers }

// dataParallel is the prefix of all names in a model that was trained on several GPUs.
const dataParallel = "module."

// normalised adds a convolution and a batch norm.
func (n *miniFASNet) normalised(x, layer string, stride, pad int64) string {
	return n.batchNorm(n.conv(x, layer+".conv", stride, pad), layer+".bn")
}

// activated adds a convolution, a batch norm and a PReLU.
func (n *miniFASNet) activated(x, layer string, stride, pad int64) string {
	addPReLU(n.g, n.normalised(x, layer, stride, pad), layer, n.take(layer+".prelu.weight", 1).values)
	return layer
}

// bottleneck adds a pointwise, a depthwise and another pointwise convolution.
func (n *miniFASNet) bottleneck(x, layer string, stride int64) string {
	x = n.activated(x, layer+".conv", 1, 0)
	x = n.activated(x, layer+".conv_dw", stride, 1)
	return n.normalised(x, layer+".project", 1, 0)
}

// residuals adds as many residual blocks as the stage has weights for.
func (n *miniFASNet) residuals(x, stage string) string {
	for i := 0; ; i++ {
		block := fmt.Sprintf("%s.model.%d", stage, i)
		if !n.has(block + ".conv.conv.weight") {
			return x
		}
		y := n.bottleneck(x, block, 1)
		if n.has(block + ".se_module.fc1.weight") {
			y = n.squeezeExcite(y, block+".se_module")
		}
		x = n.node("Add", block, []string{x, y})
	}
}

func (n *miniFASNet) squeezeExcite(x, layer string) string {
	y := n.node("GlobalAveragePool", layer+".pool", []string{x})
	y = n.batchNorm(n.conv(y, layer+".fc1", 1, 0), layer+".bn1")
	y = n.node("Relu", layer+".relu", []string{y})
	y = n.batchNorm(n.conv(y, layer+".fc2", 1, 0), layer+".bn2")
	y = n.node("Sigmoid", layer+".sigmoid", []string{y})
	return n.node("Mul", layer, []string{x, y})
}
