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
	// NosePitch estimates the pitch without the mouth. Speech changes Pitch, and tilting a picture changes NosePitch,
	// but only raising the head changes both.
	NosePitch float64 `json:"nose_pitch"`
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
	// noseDepthMM runs from the plane of the eyes and the mouth's corners to the tip. With this value, the yaw of 412
	// faces of LFW has the scale of the pose model's. The two correlate at .95, and the pitches at .79.
	noseDepthMM = 33
)

// Limits of movements. Necks turn by 70° and tilt back by 50°, less with age, but people who keep an eye on the screen
// stop at about 30° and 15°. The limits are half of that, and well above the 2° to 3° by which landmarks jitter.
const (
	minTurn, minLookUp = 14, 7 // degrees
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
	bestTurn = 25
	// maxSideMovement is the size of any other movement, relative to the one asked for. Necks do not turn about one axis
	// only. Pitch gets more room: its limit is the lowest, and a device below the face makes every turn look like a nod.
	// The product of the two is below 1, so no recording answers two different steps.
	maxSideMovement, maxSidePitch = 0.75, 1.2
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
	pitch := func(noseMM float64) float64 { return degrees(math.Atan((eyesToNoseMM - noseMM) / noseDepthMM)) }
	return Pose{
		Yaw: degrees(yaw), Pitch: pitch(v * eyesToMouthMM), NosePitch: pitch(v * height / width * eyeDistanceMM * math.Cos(yaw)),
		Width: round(width), Height: round(height),
	}, true
}

func degrees(radians float64) float64 { return round(radians * 180 / math.Pi) }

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
		return min(p.Pitch-start.Pitch, p.NosePitch-start.NosePitch) / minLookUp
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
	r := reach(asked, track)
	for _, k := range movements() {
		limit := max(1, maxSideMovement*r)
		switch {
		case asked == Colours:
			limit = maxSway
		case k == LookUp:
			limit = maxSidePitch * r
		}
		if k != asked && reach(k, track) >= limit {
			return false
		}
	}
	return (r >= 1 || asked == Colours) && math.Abs(track[0].Yaw) <= maxStartYaw
}

// isContinuous reports whether a track could come from a head. People go and hold, or go and return. Some go again
// after a glance at the screen, but each change of mind takes time. Shuffled frames jump to and fro.
func isContinuous(k Kind, track []Pose) bool {
	const (
		// A leg is a stretch in one direction. It covers this share of the movement, and this extent, which is twice the
		// landmarks' jitter.
		minLegShare, minLegExtent = 0.3, 0.6
		// maxExtent is where differences between poses become mostly the landmarks' errors.
		maxExtent = 3
		// minLegMS is a reaction of 250 ms and a movement of 400 ms.
		minLegMS = 650
		maxLegs  = 4
	)
	r := min(reach(k, track), maxExtent)
	if r < 1 {
		return true // there is no movement to put in order
	}
	var legs []int64 // when each began
	direction, furthest := -1.0, 0.0
	for _, p := range track {
		e := min(max(extent(k, track[0], p), 0), r)
		if back := direction * (furthest - e); back < 0 {
			furthest = e
		} else if back > max(minLegShare*r, minLegExtent) {
			direction, furthest, legs = -direction, e, append(legs, p.AtMS)
		}
	}
	for i := 1; len(legs) > 2 && i < len(legs); i++ {
		if legs[i]-legs[i-1] < minLegMS {
			return false
		}
	}
	return len(legs) <= maxLegs
}
