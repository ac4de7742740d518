package capture_test

import (
	"encoding/base64"
	"fmt"
	"math"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

// startWorker opens a page with the Worker, on a server that has a model whole and cut short. It returns the server's origin.
func startWorker(t *testing.T, model []byte) (*tab, string) {
	origin := tabtest.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/worker.js":
			http.ServeFile(w, r, "../../../ui/capture/worker.js")
		case "/model":
			w.Write(model)
		case "/cut":
			w.Write(model[:len(model)/2])
		default: // as a proxy's error page does
			fmt.Fprint(w, "<!doctype html><title>Not a model</title>")
		}
	}))
	b := openTab(t, browser.Chromium)
	b.goTo(origin)
	evaluate[any](b, `void (window.worker = new Worker("/worker.js"))`)
	return b, origin
}

func postToWorker[T any](b *tab, message string) T {
	return evaluate[T](b, `new Promise((resolve) => { worker.onmessage = (e) => resolve(e.data); worker.postMessage(`+message+`) })`)
}

// imageData returns an expression for a picture.
func imageData(p *picture.Picture) string {
	return fmt.Sprintf(`((rgb) => new ImageData(Uint8ClampedArray.from({length: rgb.length / 3 * 4}, (_, i) => rgb.charCodeAt(i - (i >> 2))), %d))(atob(%q))`,
		p.Width, base64.StdEncoding.EncodeToString(p.Pix))
}

// The Worker's own executor finds the face where ONNX Runtime does, and reports a damaged model instead of hanging.
func TestDetectorAgreesWithTheServer(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	models := enginetest.Pack(t)
	m, err := models.FindOne(pack.FaceDetect)
	if err != nil {
		t.Fatal(err)
	}
	b, origin := startWorker(t, models.Bytes(m))
	type box struct{ X, Y, Width, Height float64 }
	for path, loads := range map[string]bool{"/cut": false, "/other": false, "/model": true} {
		if got := postToWorker[*[]box](b, fmt.Sprintf("%q", origin+path)) != nil; got != loads {
			t.Fatalf("%s loads: %v", path, got)
		}
	}

	h := newHead(t)
	for i := range testtier.Sweep(6, 50) {
		lens := head.Camera{Width: []int{320, 180}[i%2], Height: 240, Noise: 2, Seed: uint64(i)}
		p := h.Render(head.Pose{Yaw: float64(i*7%41 - 20), X: float64(i*13%61 - 30), Distance: float64(330 + i*29%120)}, head.Light{}, lens)
		want, err := enginetest.Cached(t).Faces.Detect(t.Context(), p)
		if err != nil || len(want) != 1 {
			t.Fatalf("picture %d: the server finds %d faces: %v", i, len(want), err)
		}
		got := postToWorker[*[]box](b, imageData(p))
		if got == nil || len(*got) != 1 {
			t.Fatalf("picture %d: the Worker finds %v", i, got)
		}
		g, w, width := (*got)[0], want[0].Box, float64(p.Width)
		if off := max(math.Abs(g.X*width-w.X), math.Abs(g.Y*240-w.Y), math.Abs(g.Width*width-w.W), math.Abs(g.Height*240-w.H)); off > 0.05 {
			t.Errorf("picture %d: the Worker's box %v is %.3f pixels off the server's %v", i, g, off, w)
		}
	}
}

// The Worker's mesh shows the turn that the server measures, so that the page's "done" holds there too.
func TestMeshAgreesWithTheServer(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	m, err := enginetest.Pack(t).FindOne(pack.FaceMesh)
	if err != nil {
		t.Fatal(err)
	}
	b, origin := startWorker(t, enginetest.Pack(t).Bytes(m))
	postToWorker[[]float64](b, fmt.Sprintf("%q", origin+"/model"))
	p := newHead(t).Render(head.Pose{Yaw: 20, Distance: 400}, head.Light{}, head.Camera{Width: 192, Height: 192, Focal: 280})
	want, _, err := enginetest.Cached(t).Faces.DetectInFrame(t.Context(), p)
	values := postToWorker[[]float64](b, imageData(p))
	require.NoError(t, err)
	require.Len(t, values, 3*face.MeshPoints+1, "values")
	var got face.Mesh
	for i := range got.Points {
		got.Points[i] = [3]float64(values[3*i:])
	}
	yaw, pitch, _ := got.Angles()
	if wantYaw, wantPitch, _ := want.Mesh().Angles(); math.Hypot(yaw-wantYaw, pitch-wantPitch) > 3 || yaw < 10 {
		t.Errorf("the Worker sees %.1f° and %.1f°, the server %.1f° and %.1f°", yaw, pitch, wantYaw, wantPitch)
	}
}
