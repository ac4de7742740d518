package face

import (
	"math"

	"gatehouse/engine/picture"
)

// Measurement is one capture quality measurement, and whether it is within range.
type Measurement struct {
	Value  float64 `json:"value"`
	Unit   string  `json:"unit"`
	Passed bool    `json:"passed"`
}

// Quality holds a face's measurements, named as in ISO/IEC 29794-5. Visibility covers occlusion.
type Quality map[string]Measurement

// Names and ranges of the measures.
const (
	InterEyeDistance  = "inter_eye_distance"      // pixels of the original
	HeadSize          = "head_size"               // face box over picture height
	PoseYaw           = "pose_yaw"                // degrees
	PosePitch         = "pose_pitch"              // degrees
	PoseRoll          = "pose_roll"               // degrees
	Sharpness         = "sharpness"               // variance of the Laplacian of the aligned face
	Blur              = "blur"                    // fraction of detail that survives further blurring, 0..1
	IlluminationRange = "illumination_uniformity" // histogram intersection of the two halves, 0..1
	UnderExposure     = "under_exposure"          // fraction of pixels below 25
	OverExposure      = "over_exposure"           // fraction of pixels above 247
	EyesOpen          = "eyes_open"               // opening of the less open eye, from 0 to 1

	// MinEyeDistance is the eye distance below which callers reject a face, and passEyeDistance is the
	// minimum to pass. On LFW, TAR at FMR 1e-3 falls from .995 to .983 at 18 px, and to .838 at 9 px.
	MinEyeDistance  = 16
	passEyeDistance = 24
	// These limits are ours, not the standard's. Pitch has more tolerance, because people hold a phone below the face.
	maxYaw, maxPitch, maxRollDegrees = 25, 30, 25
	// Over 99 % of LFW's 7,701 aligned crops are within these limits. The worst value, worst percentile and
	// median there are: sharpness 11, 41, 185; uniformity .13, .31, .69; under-exposure .50, .36, .04;
	// over-exposure .30, .11, 0. We chose the limits for head size and eyes.
	minSharpness, minUniformity, maxUnder, maxOver = 30, 0.25, 0.5, 0.3
	// 99 % of LFW's crops have a blur of at most .588, and the two attacks used to test the liveness model
	// have .43 and .53. When the packaged pictures are progressively blurred, that model starts to classify
	// live faces as attacks at .64, and recognition fails at .66.
	maxBlur = 0.6

	minHeadSize = 0.1
	minEyesOpen = 0.5
	// openLids is the gap between the lids, in widths of the eye, that counts as fully open. 1 % of FairFace is below half of it.
	openLids = 0.25
)

// QualityNames returns the names of the measurements, in display order.
func QualityNames() []string {
	return []string{InterEyeDistance, HeadSize, PoseYaw, PosePitch, PoseRoll, Sharpness, Blur, IlluminationRange, UnderExposure, OverExposure, EyesOpen}
}

// MeasureQuality measures the capture quality of a face.
func MeasureQuality(p *picture.Picture, f *Face) (Quality, error) {
	aligned, err := f.Align(p)
	if err != nil {
		return nil, err
	}
	q := Quality{}
	eyes := f.EyeDistance()
	q[InterEyeDistance] = Measurement{eyes, "px", eyes >= passEyeDistance}
	upright := p.Rotate(f.quarterTurns)
	head := f.box.H / float64(upright.Height)
	q[HeadSize] = Measurement{head, "ratio", head >= minHeadSize}
	luma := aligned.Luma(alignedSize, alignedSize)
	s := picture.Sharpness(luma, alignedSize, alignedSize)
	q[Sharpness] = Measurement{s, "variance", s >= minSharpness}
	b := measureBlur(luma)
	q[Blur] = Measurement{b, "ratio", b <= maxBlur}
	u := illuminationUniformity(luma, alignedSize)
	q[IlluminationRange] = Measurement{u, "ratio", u >= minUniformity}
	under, over := exposureFractions(luma)
	q[UnderExposure] = Measurement{under, "ratio", under <= maxUnder}
	q[OverExposure] = Measurement{over, "ratio", over <= maxOver}
	yaw, pitch, roll := f.mesh.Angles()
	q[PoseYaw] = Measurement{yaw, "degrees", math.Abs(yaw) <= maxYaw}
	q[PosePitch] = Measurement{pitch, "degrees", math.Abs(pitch) <= maxPitch}
	q[PoseRoll] = Measurement{roll, "degrees", math.Abs(roll) <= maxRollDegrees}
	open := min(1, f.mesh.lidOpening()/openLids)
	q[EyesOpen] = Measurement{open, "probability", open >= minEyesOpen}
	return q, nil
}

// illuminationUniformity returns the intersection of the luminance histograms of the left and right halves.
func illuminationUniformity(luma []float32, w int) float64 {
	var left, right [32]float64
	for i, v := range luma {
		h := &left
		if i%w >= w/2 {
			h = &right
		}
		h[min(31, int(v)/8)]++
	}
	shared := 0.0
	for i := range left {
		shared += min(left[i], right[i])
	}
	return shared / (float64(len(luma)) / 2)
}

func exposureFractions(luma []float32) (under, over float64) {
	for _, v := range luma {
		if v < 25 {
			under++
		}
		if v > 247 {
			over++
		}
	}
	return under / float64(len(luma)), over / float64(len(luma))
}
