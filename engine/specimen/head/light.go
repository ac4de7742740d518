package head

import "math"

// Light is the light on the scene. Its colours are linear red, green and blue, and 1 is an ordinary lit room.
// The zero value is even white light with the phone's screen off.
type Light struct {
	// Room is the light of the surroundings.
	Room [3]float64
	// Side is how much of it comes from one side: -1 is all from the picture's left, and 1 all from its right.
	Side float64
	// Screen is the light of the phone's screen on a surface that faces it at 400 mm. It falls with the square of
	// the distance.
	Screen [3]float64
	// Gain is the camera's exposure and white balance. If it is zero, the camera has settled on this light.
	Gain [3]float64
}

// screenDistance is the distance for which Light.Screen is given.
const screenDistance = 400

// Lighting is a kind of surroundings.
type Lighting struct {
	Name string
	Room [3]float64
	Side float64
}

// Lightings returns the surroundings in which customers are simulated. If 1 is 150 lux, they range from 35 lux to
// 3,000 lux, which is the shade outdoors.
func Lightings() []Lighting {
	return []Lighting{
		{"dim", [3]float64{0.26, 0.23, 0.19}, 0.2},
		{"bright", [3]float64{3.3, 3.3, 3.3}, -0.1},
		{"side", [3]float64{1, 1, 1}, 0.75},
		{"warm", [3]float64{1.15, 0.75, 0.4}, -0.3},
		{"cold", [3]float64{1.2, 1.5, 2}, 0.1},
		{"daylight", [3]float64{19, 20, 22}, -0.45},
	}
}

// withDefaults fills in what the zero value leaves out.
func (l Light) withDefaults(distance float64) Light {
	if l.Room == [3]float64{} {
		l.Room = [3]float64{1, 1, 1}
	}
	if l.Gain == [3]float64{} {
		l.Gain = l.settledGain(distance)
	}
	return l
}

// settledGain returns the gain that a camera reaches with time. Like a real camera, it corrects most of the light's
// level and colour, but not all.
func (l Light) settledGain(distance float64) (gain vector) {
	onFace := vector(l.Room).add(vector(l.Screen).scale(screenDistance * screenDistance / (distance * distance)))
	level := onFace.dot(vector{0.3, 0.59, 0.11})
	exposure := min(math.Pow(level, -0.93), 2.2)
	for c := range gain {
		gain[c] = exposure * math.Pow(level/onFace[c], 0.7)
	}
	return gain
}

// shade returns the factors for the encoded colour of a matte surface at a place before the camera.
func (l *Light) shade(at, normal vector) vector {
	share := math.Abs(l.Side)
	lamp := vector{math.Copysign(0.8, l.Side), -0.2, -0.566}
	room := 1 - share + share*max(normal.dot(lamp), 0)/0.566
	squared := at.dot(at)
	screen := max(-normal.dot(at), 0) / math.Sqrt(squared) * screenDistance * screenDistance / squared
	var out vector
	for c := range out {
		// A gamma of 2 stands in for sRGB's curve.
		out[c] = math.Sqrt(l.Gain[c] * (room*l.Room[c] + screen*l.Screen[c]))
	}
	return out
}
