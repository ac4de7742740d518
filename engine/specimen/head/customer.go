package head

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"math/rand/v2"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/picture"
)

// Customer holds a phone and performs the steps of a challenge. If the head is a photograph, the customer is an
// attacker who follows each step as well as a flat picture allows. A Customer is not safe for concurrent use.
type Customer struct {
	// Head is who is in front of the camera. It may be replaced between steps.
	Head *Head
	// Camera may be changed before the first step.
	Camera Camera

	random   *rand.Rand
	lighting Lighting
	rest     Pose
	screen   float64 // the light of a white screen
	lag      float64 // seconds from a change of the screen to its picture
	settling float64 // time constant of auto exposure and white balance, in seconds
	quality  int
}

// NewCustomer seats a head in a light. The seed chooses the phone, how it is held, and every movement.
func NewCustomer(h *Head, lighting Lighting, seed uint64) *Customer {
	r := rand.New(rand.NewPCG(seed, 2))
	// A screen of 100 cm² with 150 to 500 cd/m² gives 10 to 33 lux at 400 mm.
	c := &Customer{Head: h, random: r, lighting: lighting, screen: between(r, 0.07, 0.22), lag: between(r, 0.04, 0.25),
		settling: between(r, 0.4, 1.5), quality: 80 + r.IntN(6)}
	c.lighting.Side *= float64(2*r.IntN(2) - 1)
	c.Camera = Camera{Width: 640, Height: 480, Focal: between(r, 470, 560), Blur: between(r, 0, 0.6),
		Noise: between(r, 1, 2) * math.Sqrt(max(1, 1.5/lighting.Room[1]))}
	if r.IntN(2) == 0 {
		c.Camera.Width, c.Camera.Height = 480, 640
	}
	c.rest = Pose{Yaw: between(r, -5, 5), Pitch: between(r, -4, 8), Roll: between(r, -4, 4), X: between(r, -20, 20), Y: between(r, -15, 15),
		Distance: between(r, 400, 520)}
	return c
}

// Selfie returns a JPEG of the customer facing the camera.
func (c *Customer) Selfie() ([]byte, error) {
	return c.shoot(c.rest, Light{Room: c.lighting.Room, Side: c.lighting.Side, Screen: c.screenLight(challenge.Step{}, 0)})
}

// Perform returns the frames of a step, timed as the capture page takes them.
func (c *Customer) Perform(step challenge.Step) ([]challenge.Frame, error) {
	if step.IntervalMS <= 0 {
		return nil, fmt.Errorf("perform %s: the step has no interval between frames", step.Kind)
	}
	m := c.plan(step.Kind)
	light := Light{Room: c.lighting.Room, Side: c.lighting.Side, Screen: c.screenLight(step, -1)}
	light.Gain = light.settledGain(c.rest.Distance)
	var frames []challenge.Frame
	before := 0.0
	for due := 0; due <= step.DurationMS; due += step.IntervalMS {
		// The page waits for the next of the camera's 30 pictures a second.
		at := time.Duration(due+c.random.IntN(34)) * time.Millisecond
		t := at.Seconds()
		pose := m.poseAt(t)
		for ; before < t; before += videoInterval {
			light.Screen = c.screenLight(step, before-c.lag)
			light.Gain = vector(light.Gain).mix(light.settledGain(pose.Distance), videoInterval/c.settling)
		}
		// A picture that is exposed while the colour changes shows both colours.
		light.Screen = c.screenLight(step, t-c.lag).mix(c.screenLight(step, t-c.lag-videoInterval), 0.5)
		data, err := c.shoot(pose, light)
		if err != nil {
			return nil, err
		}
		frames = append(frames, challenge.Frame{JPEG: data, At: at})
	}
	return frames, nil
}

// videoInterval is the time between two pictures of the camera, in seconds.
const videoInterval = 1.0 / 30

// screenLight returns the screen's light t seconds into a step. Without colours, it shows a page of middle brightness.
func (c *Customer) screenLight(step challenge.Step, t float64) vector {
	if len(step.Colours) == 0 || t < 0 {
		return vector{0.4, 0.4, 0.4}.scale(c.screen)
	}
	var shown vector
	for i, v := range step.Colours[min(int(t/challenge.ColourTime.Seconds()), len(step.Colours)-1)] {
		shown[i] = math.Pow(float64(v)/255, 2.2)
	}
	// The camera's colour filters overlap, so each primary also reaches the other channels.
	grey := (shown[0] + shown[1] + shown[2]) / 3
	return shown.mix(vector{grey, grey, grey}, 0.2).scale(c.screen)
}

func (c *Customer) shoot(pose Pose, light Light) ([]byte, error) {
	c.Camera.Seed = c.random.Uint64()
	var file bytes.Buffer
	if err := jpeg.Encode(&file, toYCbCr(c.Head.Render(pose, light, c.Camera)), &jpeg.Options{Quality: c.quality}); err != nil {
		return nil, fmt.Errorf("encode a simulated frame: %w", err)
	}
	return file.Bytes(), nil
}

// toYCbCr converts a picture to the form that the JPEG encoder reads fastest.
func toYCbCr(p *picture.Picture) *image.YCbCr {
	out := image.NewYCbCr(image.Rect(0, 0, p.Width, p.Height), image.YCbCrSubsampleRatio444)
	for i := range out.Y {
		out.Y[i], out.Cb[i], out.Cr[i] = color.RGBToYCbCr(p.Pix[3*i], p.Pix[3*i+1], p.Pix[3*i+2])
	}
	return out
}
