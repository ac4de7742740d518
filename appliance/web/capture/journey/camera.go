// Package journey holds a fake camera for browsers, which the tests of web/capture take through the capture page of a real node.
// The camera shows a document, or a simulated customer who does what the page asks. It is for tests only.
package journey

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"

	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/head"
)

//go:embed camera.js
var cameraScript string

// Camera describes what the fake camera shows.
type Camera struct {
	Head *head.Head
	// Document is a JPEG of the document alone, which the camera lays on a table.
	Document []byte
	// IsPhone gives it a front and a rear camera, held upright. Otherwise it is one webcam.
	IsPhone bool
}

// posesPerMovement is the number of pictures from facing the camera to the end of a movement.
const posesPerMovement = 6

// Script returns a script that replaces a browser's cameras when it runs before the page's own. camera.ts says how a
// test changes the scene.
func (c Camera) Script() (string, error) {
	lens := head.Camera{Width: 640, Height: 480}
	if c.IsPhone {
		lens = head.Camera{Width: 480, Height: 640}
	}
	// The browser cannot render the head in real time beside the page, so it plays these pictures.
	pictures := map[string][]byte{"document": c.Document}
	for name, s := range shots() {
		var b bytes.Buffer
		if err := specimen.WriteJPEG(&b, c.Head.Render(s.pose, s.light, lens), 92); err != nil {
			return "", fmt.Errorf("render %s: %w", name, err)
		}
		pictures[name] = b.Bytes()
	}
	setup, err := json.Marshal(map[string]any{"pictures": pictures, "isPhone": c.IsPhone, "poses": posesPerMovement})
	return fmt.Sprintf("globalThis.fakeCameraSetup = %s;\n%s", setup, cameraScript), err
}

type shot struct {
	pose  head.Pose
	light head.Light
}

// shots returns the customer at rest, along each movement, and lit by each mix of the screen's primaries.
func shots() map[string]shot {
	const distance, screen = 400, 0.15
	dim := head.Light{Room: [3]float64{0.4, 0.4, 0.4}, Screen: [3]float64{0.4 * screen, 0.4 * screen, 0.4 * screen}, Gain: [3]float64{2, 2, 2}}
	all := map[string]shot{"rest": {head.Pose{Distance: distance}, dim}}
	for i := 1; i <= posesPerMovement; i++ {
		part := float64(i) / posesPerMovement
		for name, pose := range map[string]head.Pose{
			"turn_left":  {Yaw: 30 * part, Distance: distance},
			"turn_right": {Yaw: -30 * part, Distance: distance},
			"look_up":    {Pitch: 24 * part, Distance: distance},
			"closer":     {Distance: distance / (1 + 0.4*part)},
		} {
			all[fmt.Sprint(name, " ", i)] = shot{pose, dim}
		}
	}
	for mix := range 8 {
		lit := dim
		for primary := range lit.Screen {
			lit.Screen[primary] = screen * (0.15 + 0.75*float64(mix>>primary&1))
		}
		all[fmt.Sprint("colour ", mix)] = shot{head.Pose{Distance: distance}, lit}
	}
	return all
}
