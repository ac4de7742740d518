package rewrite

import (
	"math"
	"slices"
)

// defaultEpsilon is the default of BatchNormalization's attribute.
const defaultEpsilon = 1e-5

// foldBatchNorms merges each batch normalisation into the convolution before it. Variances do not fit FP16, and
// a normalisation left in FP32 would cost two casts per layer. The arithmetic is written as FP32 nodes, which the
// runtime evaluates once, when it loads the model.
func foldBatchNorms(nodes []node, outputs []string) (folded []node) {
	readers := map[string]int{}
	for _, n := range append(slices.Clip(nodes), node{inputs: outputs}) {
		for _, name := range n.inputs {
			readers[name]++
		}
	}
	convolutions := map[string]int{} // the index in folded, by output
	for _, n := range nodes {
		if n.standardOp() == "BatchNormalization" && len(n.inputs) == 5 && len(n.outputs) == 1 {
			if i, ok := convolutions[n.inputs[0]]; ok && readers[n.inputs[0]] == 1 {
				conv := folded[i]
				folded[i] = node{}
				folded = append(folded, foldBatchNorm(conv, n)...)
				continue
			}
		}
		if n.standardOp() == "Conv" && len(n.inputs) >= 2 && len(n.outputs) == 1 && kernelRank(n) > 0 {
			convolutions[n.outputs[0]] = len(folded)
		}
		folded = append(folded, n)
	}
	return slices.DeleteFunc(folded, func(n node) bool { return n.op == "" })
}

// kernelRank returns the number of spatial dimensions of a convolution, or 0 if the node does not state it.
func kernelRank(conv node) int { return len(conv.ints("kernel_shape")) }

// foldBatchNorm returns the nodes of one convolution that computes norm(conv(x)).
func foldBatchNorm(conv, norm node) []node {
	scale, shift, mean, variance := norm.inputs[1], norm.inputs[2], norm.inputs[3], norm.inputs[4]
	epsilon := float32(defaultEpsilon)
	if a := norm.attribute("epsilon"); a != nil {
		epsilon = math.Float32frombits(uint32(a.get(attrFloat).scalar))
	}
	prefix := norm.outputs[0] + "/folded/"
	perFilter := append([]int64{-1, 1}, slices.Repeat([]int64{1}, kernelRank(conv))...)
	nodes := []node{floatNode(prefix+"epsilon", epsilon), intsNode(prefix+"shape", perFilter)}
	add := func(name, op string, inputs ...string) string {
		nodes = append(nodes, node{op: op, inputs: inputs, outputs: []string{prefix + name}})
		return prefix + name
	}
	factor := add("factor", "Div", scale, add("deviation", "Sqrt", add("variance", "Add", variance, prefix+"epsilon")))
	weights := add("weights", "Mul", conv.inputs[1], add("factors", "Reshape", factor, prefix+"shape"))
	if len(conv.inputs) > 2 && conv.inputs[2] != "" {
		mean = add("mean", "Sub", mean, conv.inputs[2])
	}
	bias := add("bias", "Sub", shift, add("offset", "Mul", mean, factor))
	conv.inputs, conv.outputs = []string{conv.inputs[0], weights, bias}, norm.outputs
	return append(nodes, conv)
}
