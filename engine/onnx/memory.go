package onnx

import (
	"cmp"
	"slices"
)

// No GPU has measured these sizes. A network that needs more than its estimate finds out while it warms up, and is
// loaded again with twice as much.
const (
	// assumedMemory is the size of a device whose driver does not report it.
	assumedMemory = 8 << 30
	// contextMemory is set aside on each device for CUDA's context and kernels.
	contextMemory = 512 << 20
	// handleMemory is set aside for each network's cuBLAS and cuDNN handles, which lie outside its arena.
	handleMemory = 32 << 20
	// workspaceMemory is a guess at the scratch space that cuDNN takes from an arena. Nothing holds its plans to it.
	workspaceMemory = 32 << 20
)

// memoryLimit returns how much of a device's memory the process may use. The other half is left for what the
// estimates miss, and for other programs. If those already use much of it, a quarter of what is free is left.
func memoryLimit(h *Health) int64 {
	if h != nil && h.Memory > 0 {
		return int64(min(h.Memory/2, (h.Memory-min(h.Used, h.Memory))/4*3))
	}
	return assumedMemory / 2
}

// estimateArena returns the first limit to try for a network. Weights count twice, because the provider copies
// those that it rearranges.
func (s *Session) estimateArena(shape Shape) int64 {
	// Models of small crops keep many channels at full resolution, and models of whole pictures shrink them at once.
	// The factors cover what the CUDA provider allocates for the intermediate tensors of the default pack.
	factor := int64(16)
	switch {
	case s.lines != nil && shape[1] > 1: // A recogniser of colour lines has thousands of classes.
		factor = 64
	case s.size.Width > 0 && shape.bytes()/shape[0] < largePicture/4:
		factor = 104
	}
	return workspaceMemory + 2*int64(len(s.model)) + factor*shape.bytes()
}

// shareMemory returns the networks that fit into limit. Every model gets its smallest batches before any gets a
// larger one, so a small device, or a second pack, costs batch sizes before it costs models.
func shareMemory(all []*gpuNetwork, limit int64) (fit []*gpuNetwork) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b *gpuNetwork) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.shape.Values(), b.shape.Values()))
	})
	left := limit - contextMemory
	for _, n := range all {
		if need := n.arena.Load() + handleMemory; need <= left {
			fit, left = append(fit, n), left-need
		}
	}
	return fit
}
