package head

import (
	"math"

	"gatehouse/engine/picture"
)

// Pose is where the head is and how it is turned. The zero value faces the camera at arm's length.
type Pose struct {
	// Yaw is the turn to the person's own left in degrees, which moves the nose to the right of the picture.
	Yaw float64
	// Pitch is the turn upwards in degrees.
	Pitch float64
	// Roll is the clockwise tilt in the picture, in degrees.
	Roll float64
	// X and Y shift the person to the right of the picture and down.
	X, Y float64
	// Distance is that from the camera to the eyes, or 450 if it is zero.
	Distance float64
	// Pan and Tilt turn the camera, so that the whole scene moves right and down, in degrees.
	Pan, Tilt float64
}

// rotation returns the rows of the matrix that turns the head.
func (p Pose) rotation() [3]vector {
	sy, cy := math.Sincos(p.Yaw * math.Pi / 180)
	sp, cp := math.Sincos(p.Pitch * math.Pi / 180)
	sr, cr := math.Sincos(p.Roll * math.Pi / 180)
	x, y, z := vector{cy, sy * sp, -sy * cp}, vector{0, cp, sp}, vector{sy, -cy * sp, cy * cp}
	return [3]vector{x.scale(cr).sub(y.scale(sr)), x.scale(sr).add(y.scale(cr)), z}
}

// Camera is a perspective camera. The zero value is a flawless webcam of 640 × 480 pixels.
type Camera struct {
	Width, Height int
	// Focal is the focal length in pixels.
	Focal float64
	// Blur is the softness of the lens, 0 to 1.
	Blur float64
	// Noise is the standard deviation of the sensor's noise, in grey levels.
	Noise float64
	// Seed chooses the noise.
	Seed uint64
}

// Render returns what the camera sees. The picture is not mirrored.
func (h *Head) Render(pose Pose, light Light, camera Camera) *picture.Picture {
	if camera.Width == 0 {
		camera.Width, camera.Height = 640, 480
	}
	if camera.Focal == 0 {
		camera.Focal = 0.8 * float64(max(camera.Width, camera.Height))
	}
	if pose.Distance == 0 {
		pose.Distance = 450
	}
	return h.draw(pose, light, camera).develop(camera)
}

// draw paints the room and then the mesh.
func (h *Head) draw(pose Pose, light Light, camera Camera) *canvas {
	light = light.withDefaults(pose.Distance)
	c := newCanvas(camera.Width, camera.Height)
	centreX := float64(camera.Width)/2 + camera.Focal*math.Tan(pose.Pan*math.Pi/180)
	centreY := float64(camera.Height)/2 + camera.Focal*math.Tan(pose.Tilt*math.Pi/180)
	wall := pose.Distance + roomDepth
	c.fill(h.room, centreX, centreY, wall/camera.Focal, light.shade(vector{0, 0, wall}, vector{0, 0, -1}))

	rotation := pose.rotation()
	turn := func(v vector) vector { return vector{rotation[0].dot(v), rotation[1].dot(v), rotation[2].dot(v)} }
	offset := vector{pose.X, pose.Y - faceCentre, pose.Distance}
	corners := make([]corner, len(h.mesh.vertices))
	for i, v := range h.mesh.vertices {
		at := v.at.mix(turn(v.at.sub(h.pivot)).add(h.pivot), v.followsTurns).add(offset)
		shade := vector{1, 1, 1}
		if !h.glows {
			shade = light.shade(at, v.normal.mix(turn(v.normal), v.followsTurns))
		}
		corners[i] = corner{x: centreX + camera.Focal*at[0]/at[2], y: centreY + camera.Focal*at[1]/at[2], values: [6]float64{
			at[2], (v.x - h.skin.left) * h.skin.density * 256, (v.y - h.skin.top) * h.skin.density * 256, shade[0] * 256, shade[1] * 256, shade[2] * 256}}
	}
	for i, n := 0, h.mesh.columns; i+n+1 < len(corners); i++ {
		if i%n < n-1 {
			c.triangle(h.skin, &corners[i], &corners[i+1], &corners[i+n])
			c.triangle(h.skin, &corners[i+1], &corners[i+n+1], &corners[i+n])
		}
	}
	return c
}
