package packs

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

const adviceModel = "check the model file and its entry in the recipe, then run 'gatehouse models build' again"

// init turns the process into the child before main starts, so every program that contains a node can run a trial.
func init() {
	if len(os.Args) != 1 || os.Args[0] != childName {
		return
	}
	c := child{json.NewEncoder(os.Stdout)}
	result, err := c.run(context.Background(), bufio.NewReader(os.Stdin))
	last := message{Result: result}
	if err != nil && !errors.As(err, &last.Rejection) {
		last.Failure = err.Error()
	}
	c.send(last)
	os.Exit(0)
}

type child struct{ out *json.Encoder }

func (c child) send(m message) { _ = c.out.Encode(m) } // fails only if the parent is gone

func (c child) run(ctx context.Context, in *bufio.Reader) (*TrialResult, error) {
	var q request
	if err := gob.NewDecoder(in).Decode(&q); err != nil {
		return nil, err
	}
	base, err := engine.Open(engine.Config{Decoders: func(name string) ([]byte, error) { return q.Assets[name], nil }, Runtime: onnx.Config{Workers: 1,
		Runtime: onnx.Library{SOName: "libonnxruntime.so.1", Bytes: q.Assets[libONNX]},
		Support: []onnx.Library{{SOName: libGCC, Bytes: q.Assets[libGCC]}, {SOName: libStdCxx, Bytes: q.Assets[libStdCxx]}}}})
	if err != nil {
		return nil, err
	}
	photo, err := engine.Decode(ctx, q.Assets[portrait])
	if err != nil {
		return nil, err
	}
	before := readStatus("VmRSS:")
	limitMemory(q.Memory)
	file := make([]byte, q.Size)
	if _, err := io.ReadFull(in, file); err != nil {
		return nil, err
	}
	go func() {
		_, _ = in.ReadByte() // returns when the parent has died
		os.Exit(1)
	}()
	c.send(message{Step: "reading the pack"})
	p, err := pack.Open(file)
	if err == nil {
		err = c.exercise(ctx, base, p, photo)
	}
	if err != nil {
		return nil, reject(err)
	}
	return &TrialResult{Name: p.Name(), Model: p.Calibration.Match.EmbeddingID, Dimension: p.Dimension(), Recognisers: p.RecogniserDigest(),
		Memory: max(before, readStatus("VmHWM:")) - before}, nil
}

// limitMemory makes allocations fail once the process has grown by limit bytes. If memory runs out all the same,
// the kernel kills this process rather than the node. Both are precautions that a host may forbid.
func limitMemory(limit uint64) {
	if total := readStatus("VmData:") + limit; total >= limit {
		_ = unix.Setrlimit(unix.RLIMIT_DATA, &unix.Rlimit{Cur: total, Max: total})
	}
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
}

// readStatus returns a size from /proc/self/status, in bytes.
func readStatus(name string) (bytes uint64) {
	b, _ := os.ReadFile("/proc/self/status") // the parent has found /proc
	_, rest, _ := strings.Cut(string(b), name)
	_, _ = fmt.Sscan(rest, &bytes)
	return bytes << 10
}

// reject adds advice to the reason why a pack is unusable.
func reject(err error) *Rejection {
	r := &Rejection{Reason: fmt.Sprintf("%.1000s", strings.TrimSpace(err.Error())), Advice: adviceModel}
	if errors.As(err, new(*pack.DraftError)) { // its text has advice for the command line
		r.Reason = "the pack is a draft: its face matching has no calibration"
	}
	switch {
	case errors.Is(err, pack.ErrCalibration):
		r.Advice = "calibrate the pack on labelled pictures with 'gatehouse models eval', and import the file that it writes"
	case errors.Is(err, pack.ErrLicence):
		r.Advice = "name each model's licence in the recipe, then run 'gatehouse models build' again"
	case errors.Is(err, pack.ErrHash):
		r.Advice = "copy the pack again from where it was built"
	case errors.Is(err, pack.ErrFormat), errors.Is(err, pack.ErrMissing):
		r.Advice = "send the complete file that 'gatehouse models build' or 'gatehouse models eval' wrote, without unpacking or compressing it"
	}
	return r
}

// exercise runs each model by itself, and then all of them as a verification does.
func (c child) exercise(ctx context.Context, base *engine.Engine, p *pack.Pack, photo *picture.Picture) error {
	if p.Dimension() > gallery.MaxDimension {
		return fmt.Errorf("the pack's templates have %d dimensions, but a gallery accepts at most %d", p.Dimension(), gallery.MaxDimension)
	}
	e, err := base.WithPack(p)
	if err != nil {
		return err
	}
	for _, n := range e.Networks() {
		c.send(message{Step: "running " + n.Model.File.Name})
		if err := runAlone(ctx, n); err != nil {
			return fmt.Errorf("%s: %w", n.Model.File.Name, err)
		}
	}
	c.send(message{Step: "analysing a portrait"})
	faces, err := e.Faces.Detect(ctx, photo)
	if err != nil {
		return err
	}
	if len(faces) == 0 {
		return errors.New("the pack's models find no face in a clear portrait")
	}
	if _, err := e.Faces.AssessLiveness(ctx, photo, &faces[0]); err != nil {
		return err
	}
	if _, err := face.MeasureQuality(photo, &faces[0]); err != nil {
		return err
	}
	if _, err := e.Faces.AssessVisibility(ctx, photo, &faces[0]); err != nil {
		return err
	}
	if err := checkTemplates(ctx, e.Faces, photo, &faces[0]); err != nil {
		return err
	}
	c.send(message{Step: "reading a document"})
	_, err = e.Documents.Read(ctx, photo.Extract(trialSide, trialSide, picture.Identity(), picture.Black), document.Options{Today: time.Now()})
	return err
}

// trialSide is the side of a picture for a model that takes any size. Text detectors need a multiple of 32.
const trialSide = 320

// runAlone loads a model and runs it on a pattern.
func runAlone(ctx context.Context, n *onnx.Network) error {
	t := n.Target
	t.Width, t.Height = cmp.Or(t.Width, trialSide), cmp.Or(t.Height, trialSide)
	fill := func(_ int, dst []float32) {
		for i := range dst {
			dst[i] = float32(i%251) / 251
		}
	}
	return n.Feed(ctx, t, 1, fill, func(all []onnx.Output) error {
		for _, out := range all {
			if slices.ContainsFunc(out.Data, func(v float32) bool { return math.IsNaN(float64(v)) }) {
				return errors.New("the model's output is not a number (NaN)")
			}
		}
		return nil
	})
}

// maxUnrelated is the similarity of a face and its upside-down picture above which templates count as constant.
const maxUnrelated = 0.9999

// checkTemplates checks that templates depend on the picture. Otherwise everybody would match everybody.
func checkTemplates(ctx context.Context, a *face.Analyser, photo *picture.Picture, f *face.Face) error {
	aligned, err := f.Align(photo)
	if err != nil {
		return err
	}
	x, err := a.EmbedAligned(ctx, aligned)
	if err != nil {
		return err
	}
	y, err := a.EmbedAligned(ctx, aligned.Rotate(2))
	if err != nil {
		return err
	}
	var similarity float64
	for i := range x.Vector {
		similarity += float64(x.Vector[i]) * float64(y.Vector[i])
	}
	if !(similarity < maxUnrelated) {
		return errors.New("the recognisers give the same template for different pictures")
	}
	return nil
}
