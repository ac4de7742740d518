package challenge

import (
	"math"
	"slices"
)

// pose is the position of the head in one frame. The capture page derives the same values, in ui/capture/script/head.ts.
type pose struct {
	atMS int64
	// yaw is positive to the customer's left, and pitch upwards, in degrees. Pitch has an offset that depends on the
	// face and on how the device is held, so only its changes count.
	yaw, pitch float64
	size       float64 // in pixels
}

// Limits of movements. The recorded turns of people who keep an eye on the screen measure 15° to 20°, and their heads
// drift by up to 7° in yaw and 9° in pitch while they do something else.
const (
	minTurn, minLookUp = 12, 11 // degrees
	// minApproach is 4.5 cm at the usual 35 cm. An arm that is held still drifts by 1 to 2 cm.
	minApproach = 1.15
	// maxStartYaw allows for a device that is held to one side, and for a head that is still returning.
	maxStartYaw = 22
	// restingYaw is how far from the camera's axis a face at rest usually points. A turn is measured from the start, but
	// at most from here, so that returning from a turn is not a turn to the other side.
	restingYaw = 6
	// maxReliableYaw is the angle from which the nose hides an eye, so that templates become guesses.
	maxReliableYaw = 40
	// bestTurn gives ample parallax while both cheeks are still visible.
	bestTurn = 25
)

// round keeps three decimals, which keeps observations short.
func round(v float64) float64 { return math.Round(1000*v) / 1000 }

// extent returns how far p is into a movement that began at start. 1 is just enough.
func extent(k Kind, start, p pose) float64 {
	switch k {
	case TurnLeft:
		return (p.yaw - max(start.yaw, -restingYaw)) / minTurn
	case TurnRight:
		return (min(start.yaw, restingYaw) - p.yaw) / minTurn
	case LookUp:
		return (p.pitch - start.pitch) / minLookUp
	case ComeCloser:
		return math.Log(p.size/start.size) / math.Log(minApproach)
	}
	return 0
}

// firstMovement returns the movement that a track completes first, or "". What follows does not count, so a recording
// answers only one step, wherever the client cuts it.
func firstMovement(track []pose) Kind {
	for _, p := range track {
		first, most := Kind(""), 1.0
		for _, k := range movements() {
			if e := extent(k, track[0], p); e >= most {
				first, most = k, e
			}
		}
		if first != "" {
			return first
		}
	}
	return ""
}

// choosePeaks returns the indices of up to three poses that show a movement, the best first: far enough, but not in profile.
func choosePeaks(k Kind, track []pose) (peaks []int) {
	const ideal, most = float64(bestTurn) / minTurn, 3
	for i, p := range track {
		if extent(k, track[0], p) >= 1 {
			peaks = append(peaks, i)
		}
	}
	miss := func(i int) int { return int(100 * math.Abs(extent(k, track[0], track[i])-ideal)) }
	slices.SortStableFunc(peaks, func(a, b int) int { return miss(a) - miss(b) })
	return peaks[:min(most, len(peaks))]
}

// isContinuous reports whether a track could come from a head. People go and hold, or go and return. Some go again
// after a glance at the screen, but each change of mind takes time. Shuffled frames jump to and fro.
func isContinuous(k Kind, track []pose) bool {
	const (
		// A leg is a stretch in one direction. It covers this share of the movement, and this extent, which is twice the
		// mesh's jitter.
		minLegShare, minLegExtent = 0.3, 0.6
		// maxExtent is where differences between poses become mostly the mesh's errors.
		maxExtent = 3
		// minLegMS is a reaction of 250 ms and a movement of 400 ms.
		minLegMS = 650
		maxLegs  = 4
	)
	var legs []int64 // when each began
	direction, furthest, reach := -1.0, 0.0, 0.0
	for _, p := range track {
		reach = min(max(reach, extent(k, track[0], p)), maxExtent)
	}
	for _, p := range track {
		e := min(max(extent(k, track[0], p), 0), reach)
		if back := direction * (furthest - e); back < 0 {
			furthest = e
		} else if back > max(minLegShare*reach, minLegExtent) {
			direction, furthest, legs = -direction, e, append(legs, p.atMS)
		}
	}
	for i := 1; len(legs) > 2 && i < len(legs); i++ {
		if legs[i]-legs[i-1] < minLegMS {
			return false
		}
	}
	return len(legs) <= maxLegs
}
