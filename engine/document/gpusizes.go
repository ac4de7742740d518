package document

import "gatehouse/engine/onnx"

// detectorGPUSizes returns the input sizes of the text detector that recur, and so are worth a network on a GPU. The
// line recognisers have no such sizes, because each line has its own width.
func detectorGPUSizes() []onnx.Size {
	return []onnx.Size{
		{Width: 512, Height: 256}, {Width: 576, Height: 352}, {Width: 704, Height: 416}, // the visual zones of TD1, TD2 and TD3
		{Width: textSide, Height: 736}, {Width: 736, Height: textSide}, // whole pictures of 4:3
		{Width: textSide, Height: 544}, {Width: 544, Height: textSide}, // and of 16:9
		{Width: textSide, Height: 640}, {Width: textSide * 2 / 3, Height: 416}, // a rectified ID-1 document
	}
}
