package pack

// ManifestFile is the name of the manifest inside a pack.
const ManifestFile = "pack.json"

// FormatVersion is the manifest version that this reader understands.
const FormatVersion = 1

// StarterID is the ID of the pack that is built without the MiniFASNet files.
const StarterID = "starter"

// starterLivenessFile is the liveness model of the starter pack. It keeps this name in a pack that is built on that one.
const starterLivenessFile = "fr_liveness.onnx"

// StarterWarning tells whoever sees a result of the starter pack how to take it.
const StarterWarning = "the model pack is starter, whose liveness check fails about a third of honest selfies, so a failure is only a doubt; " +
	"use a release, or build with 'make MODELS=DIR'"

// Task is a model's purpose. A pack has exactly one model for each task, except for FaceEmbed (one or more,
// whose unit vectors are concatenated), FaceLiveness (one or more, whose probabilities are averaged) and
// FaceLandmarks and MRZRecognise (optional). The program supplies FaceMesh and FaceVisibility to a pack that lacks them.
type Task string

const (
	FaceDetect Task = "face-detect"
	FaceMesh   Task = "face-mesh"
	// FaceVisibility gives the probabilities that an aligned face is an animal's, wears a mask, and wears dark glasses.
	// The built-in one has a second output, for a whole picture: the logit that it shows a person, and not a screen or a print.
	FaceVisibility Task = "face-visibility"
	// FaceScene is the built-in FaceVisibility model, lent for its second output to a pack that has its own. No manifest names it.
	FaceScene Task = "face-scene"
	// FaceLandmarks is a 68-point model. If a pack has one, it aligns the faces instead of the mesh.
	FaceLandmarks Task = "face-landmarks"
	FaceEmbed     Task = "face-embed"
	FaceLiveness  Task = "face-liveness"
	TextDetect    Task = "text-detect"
	TextRecognise Task = "text-recognise"
	MRZRecognise  Task = "zone-recognise"
)

// IsObsolete reports whether the mesh has replaced the task. Packs that were built before may have such models, which are not run.
func (t Task) IsObsolete() bool { return t == "face-pose" || t == "face-eyes" }

// Manifest is pack.json.
type Manifest struct {
	Format      int     `json:"format"`
	ID          string  `json:"id"`
	Version     string  `json:"version"`
	Models      []Model `json:"models"`
	Calibration File    `json:"calibration"`
}

// File is one file of a pack.
type File struct {
	Name   string `json:"file"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// Model describes one model: its task, input format and origin.
type Model struct {
	File
	Name    string   `json:"name"`
	Task    Task     `json:"task"`
	Input   Input    `json:"input"`
	Outputs []string `json:"outputs"`
	// Dimensions is the length of an embedding; 0 for other tasks.
	Dimensions int `json:"dimensions,omitempty"`
	// Weight is a recogniser's share of the similarity, relative to the others. If it is omitted, it is 1.
	Weight float64 `json:"weight,omitempty"`
	// Unmirrored makes a recogniser see only the face. Otherwise its outputs for the face and for the mirror
	// image are added, which takes twice as long.
	Unmirrored bool `json:"unmirrored,omitempty"`
	// Liveness describes how a liveness model is used. If it is nil, the model is used as in release 0.3.0:
	// on 2.7 times the face box and on its mirror image, with the classes live, 2-D attack and 3-D attack.
	Liveness   *LivenessConfig `json:"liveness,omitempty"`
	Licence    Licence         `json:"licence"`
	Provenance Provenance      `json:"provenance"`
	// Limits describes the model's known limitations in plain sentences.
	Limits []string `json:"limits"`
}

// LivenessConfig describes the crops and the three classes of a liveness model.
type LivenessConfig struct {
	// CropScales are the sides of the square crops whose probabilities are averaged, as
	// multiples of the side of a square with the face box's area.
	CropScales []float64 `json:"crop_scales"`
	// LiveClass is the index of the live class; the other two are attacks.
	LiveClass int `json:"live_class"`
}

// LivenessClasses is the number of values that a liveness model returns.
const LivenessClasses = 3

// Input describes a model's input tensor. A channel value v (0..255) is fed as (v - Mean[c]) / Std[c], in the
// channel order of Colour.
type Input struct {
	Name   string `json:"name"`
	Layout Layout `json:"layout"`
	// Width and Height are in pixels, or 0 if the model accepts any size.
	Width  int       `json:"width"`
	Height int       `json:"height"`
	Colour Colour    `json:"colour"`
	Mean   []float32 `json:"mean"`
	Std    []float32 `json:"std"`
	// Batch is the batch size, or 0 if the model accepts any.
	Batch int `json:"batch"`
}

// Layout is the order of a tensor's axes.
type Layout string

const (
	NCHW Layout = "nchw"
	NHWC Layout = "nhwc"
)

// Colour is the order of a tensor's channels.
type Colour string

const (
	RGB  Colour = "rgb"
	BGR  Colour = "bgr"
	Grey Colour = "grey"
)

// Channels returns 1 for Grey, and 3 otherwise.
func (c Colour) Channels() int {
	if c == Grey {
		return 1
	}
	return 3
}

// Licence names a model file's licence and the file in the pack that holds its text. It does not cover the
// training data.
type Licence struct {
	File
	SPDX string `json:"spdx"`
}

// Provenance records a model's origin. Unknown values are "unknown".
type Provenance struct {
	Package      string `json:"package"`
	Upstream     string `json:"upstream"`
	TrainingData string `json:"training_data"`
	Conversion   string `json:"conversion,omitempty"`
}

// SeesScene reports whether the model is one of FaceVisibility that also has the output for a whole picture.
func (m *Model) SeesScene() bool { return m.Task == FaceVisibility && len(m.Outputs) == 2 }
