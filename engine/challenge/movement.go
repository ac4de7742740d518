package challenge

import (
	"math"

	"gatehouse/engine/face"
)

// Pose is the position of the head in one frame.
type Pose struct {
	AtMS int64 `json:"at_ms"`
	// Yaw is positive to the customer's left, and Pitch upwards, in degrees. Pitch has an offset that depends on the
	// face and on how the device is held, so only its changes count.
	Yaw   float64 `json:"yaw"`
	Pitch float64 `json:"pitch"`
	// Width is the distance between the eyes, and Height that from the eyes to the mouth, in pixels.
	Width  float64 `json:"width"`
	Height float64 `json:"height"`
	// Second is the size of the next largest face, relative to this one.
	Second float64 `json:"second,omitempty"`
}

// Proportions of an average adult's face, in millimetres. Individuals differ by about a fifth.
const (
	eyeDistanceMM = 63
	eyesToMouthMM = 70
	eyesToNoseMM  = 40 // down to the tip
	noseDepthMM   = 28 // from the plane of the eyes and the mouth's corners to the tip
)

// Limits of movements. Necks turn by 70° and tilt back by 50°, less with age, but people who keep an eye on the screen
// stop at about 30° and 20°. The limits are half of that, and several times the 2° to 3° by which landmarks jitter.
const (
	minTurn, minLookUp = 14, 9 // degrees
	// minApproach is 4 cm at the usual 35 cm. An arm that is held still drifts by 1 to 2 cm.
	minApproach = 1.13
	// maxStartYaw allows for a device that is held to one side, and for a head that is still returning.
	maxStartYaw = 22
	// restingYaw is how far from the camera's axis a face at rest usually points. A turn is measured from the start, but
	// at most from here, so that returning from a turn is not a turn to the other side.
	restingYaw = 6
	// maxReliableYaw is the angle from which the nose hides an eye, so that landmarks and templates become guesses.
	maxReliableYaw = 40
	// bestTurn gives ample parallax while both cheeks are still visible.
	bestTurn = 22
	// maxSideMovement is the size of any other movement, relative to the one asked for. Necks do not turn about one axis
	// only. Being below 1, it lets no recording answer two different steps.
	maxSideMovement = 0.75
	// maxSway is how far, in multiples of the limits above, a customer may drift while the colours are shown.
	maxSway = 1.5
)

// faceAxes returns the point between the eyes, the vector from eye to eye, and the vector down to the mouth.
func faceAxes(f *face.Face) (origin, across, down face.Point) {
	l := &f.Landmarks
	for i := range origin {
		origin[i] = (l[0][i] + l[1][i]) / 2
		across[i] = l[1][i] - l[0][i]
		down[i] = (l[3][i]+l[4][i])/2 - origin[i]
	}
	return origin, across, down
}

// locateNose returns the nose's tip in multiples of the face's axes. No affine change of a flat picture alters them.
func locateNose(f *face.Face) (u, v float64) {
	origin, across, down := faceAxes(f)
	x, y := f.Landmarks[2][0]-origin[0], f.Landmarks[2][1]-origin[1]
	area := across[0]*down[1] - across[1]*down[0]
	return (x*down[1] - y*down[0]) / area, (y*across[0] - x*across[1]) / area
}

// estimatePose derives the angles from the nose's offset. It returns false for landmarks that are too close to use.
func estimatePose(f *face.Face) (Pose, bool) {
	_, across, down := faceAxes(f)
	width := math.Hypot(across[0], across[1])
	height := (across[0]*down[1] - across[1]*down[0]) / width
	if !(width >= face.MinEyeDistance && height >= face.MinEyeDistance) {
		return Pose{}, false
	}
	u, v := locateNose(f)
	yaw := math.Atan(u * eyeDistanceMM / noseDepthMM)
	pitch := math.Atan((eyesToNoseMM - v*eyesToMouthMM) / noseDepthMM)
	return Pose{Yaw: round(yaw * 180 / math.Pi), Pitch: round(pitch * 180 / math.Pi), Width: round(width), Height: round(height)}, true
}

// round keeps three decimals, which keeps observations short.
func round(v float64) float64 { return math.Round(1000*v) / 1000 }

// extent returns how far p is into a movement that began at start. 1 is just enough.
func extent(k Kind, start, p Pose) float64 {
	switch k {
	case TurnLeft:
		return (p.Yaw - max(start.Yaw, -restingYaw)) / minTurn
	case TurnRight:
		return (min(start.Yaw, restingYaw) - p.Yaw) / minTurn
	case LookUp:
		return (p.Pitch - start.Pitch) / minLookUp
	case ComeCloser: // turning changes only one of the two distances
		return math.Log(min(p.Width/start.Width, p.Height/start.Height)) / math.Log(minApproach)
	}
	return 0
}

// reach returns the greatest extent of a movement in a track.
func reach(k Kind, track []Pose) float64 {
	most := 0.0
	for _, p := range track {
		if k == TurnLeft || k == TurnRight || math.Abs(p.Yaw) <= maxReliableYaw {
			most = max(most, extent(k, track[0], p))
		}
	}
	return most
}

// choosePeak returns the index of the pose that shows the movement best: far enough, but not in profile.
func choosePeak(k Kind, track []Pose) int {
	const ideal = float64(bestTurn) / minTurn
	best, least := 0, math.Inf(1)
	for i, p := range track {
		e := extent(k, track[0], p)
		miss := math.Abs(e - ideal)
		if e < 1 {
			miss += 2 // half a turn is still better than a profile
		}
		if miss < least {
			best, least = i, miss
		}
	}
	return best
}

// showsOnly reports whether a track starts facing the camera and shows the movement asked for, and no other.
func showsOnly(asked Kind, track []Pose) bool {
	limit := float64(maxSway)
	if asked != Colours {
		r := reach(asked, track)
		if r < 1 {
			return false
		}
		limit = max(1, maxSideMovement*r)
	}
	for _, k := range movements() {
		if k != asked && reach(k, track) >= limit {
			return false
		}
	}
	return math.Abs(track[0].Yaw) <= maxStartYaw
}

// isContinuous reports whether a track could come from a head. People go and hold, or go and return. Some go again
// after a glance at the screen, but each change of mind takes time. Shuffled frames jump to and fro.
func isContinuous(k Kind, track []Pose) bool {
	const (
		// near and far are shares of the movement. The band between them is wider than any overshoot or tremor.
		near, far = 0.3, 0.6
		// minReversalMS is a reaction of 250 ms and a movement of 400 ms.
		minReversalMS = 650
		maxCrossings  = 4
	)
	// Beyond three times the limit, differences between poses are mostly the landmarks' errors.
	r := min(reach(k, track), 3)
	if r < 1 {
		return true
	}
	var crossings []int64
	for _, p := range track {
		share, isAway := extent(k, track[0], p)/r, len(crossings)%2 == 1
		if isAway && share < near || !isAway && share > far {
			crossings = append(crossings, p.AtMS)
		}
	}
	for i := 1; len(crossings) > 2 && i < len(crossings); i++ {
		if crossings[i]-crossings[i-1] < minReversalMS {
			return false
		}
	}
	return len(crossings) <= maxCrossings
}
