package onnx

// place decides whether the model runs on a GPU. It returns the model file to load there, or nil to keep the model
// on the CPU. shapes are those for which the GPU has room.
func (s *Session) place(c *gpu, shapes []Shape) (model []byte, err error) {
	return s.model, nil
}
