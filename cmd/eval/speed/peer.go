package speed

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/python"
	"gatehouse/engine/pack"
)

//go:embed peer.py
var peerScript string

// peerRounds is small because the peer takes seconds for each.
const peerRounds = 5

func peerFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("verification_cpu_ms", "ms", 0), figure.Info("verification_python_cpu_ms", "ms", 0),
		figure.Goal("verification_over_python", "ratio", 2, ">=", 6),
	}
}

// peerEnvironment has OpenCV 4, because 5.1 cannot run the SFace file.
func peerEnvironment() *python.Environment {
	return &python.Environment{Name: "verification", Packages: []string{"rapidocr==3.10.0", "onnxruntime==1.28.0", "opencv-python-headless==4.13.0.92"}}
}

// peer compares a whole verification with one that is assembled from the usual Python packages. They take
// turns, so that a change in the machine's speed affects both.
func (s *benchmark) peer(ctx context.Context) error {
	interpreter, why, err := peerEnvironment().Install(ctx, s.Progress)
	if err != nil {
		fmt.Fprintf(s.Out, "The Python packages cannot be installed: %v\n\n", err)
		s.Skip(why)
		return nil
	}
	p, err := s.startPeer(ctx, interpreter)
	if err != nil {
		return err
	}
	defer p.stop()
	if _, err := p.verify(); err != nil {
		fmt.Fprintf(s.Out, "The Python program does not run: %v\n\n", err)
		s.Skip("no-peer")
		return nil
	}
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	v := measurement.New(s.one, rules, time.Now).WithSpecimenWaiver()
	var ours, theirs, ratios []float64
	for range peerRounds {
		var result *measurement.Result
		own, err := machine.Cost(func() (err error) { result, err = v.Verify(ctx, s.in.Evidence); return err })
		if err != nil {
			return err
		}
		other, err := p.verify()
		if err != nil {
			return err
		}
		if err := checkSameWork(result, other); err != nil {
			return err
		}
		ours, theirs, ratios = append(ours, own), append(theirs, other.CPU), append(ratios, other.CPU/own)
	}
	t := figure.Table{Title: "A whole verification, beside Python", Head: []string{"program", "CPU ms"},
		Note: fmt.Sprintf("Medians of %d runs in turn, after a warm-up, on one core and from the same two files. Both decode the files, read the "+
			"page with the\nsame text models, compare the faces and check liveness. RapidOCR has its default settings: it searches the whole "+
			"picture at 2,000\npixels and reads every line. Gatehouse searches the page above the MRZ, and reads the lines that it compares "+
			"with the MRZ. It also\nruns a second face recogniser, and looks for an overprint, a ghost portrait, a photocopy and a screen.", peerRounds)}
	t.Add("Gatehouse", fmt.Sprintf("%.0f", figure.Median(ours)))
	t.Add("RapidOCR, OpenCV's YuNet and SFace, MiniFASNet", fmt.Sprintf("%.0f", figure.Median(theirs)))
	s.Table(t)
	s.Measure("verification_cpu_ms", figure.Median(ours))
	s.Measure("verification_python_cpu_ms", figure.Median(theirs))
	s.Measure("verification_over_python", figure.Median(ratios))
	return nil
}

// checkSameWork returns an error unless both programs have read the printed text and matched the faces.
func checkSameWork(ours *measurement.Result, theirs peerResult) error {
	if ours.Document.Print == nil || !ours.Document.Print.Sufficient {
		return errors.New("the printed text did not confirm the MRZ: the time would mean nothing")
	}
	if !theirs.Match || !slices.Contains(theirs.Text, ours.Document.MRZ.Fields.Number) {
		return fmt.Errorf("the Python program did not read the number or match the faces, so its time would mean nothing: %+v", theirs)
	}
	return nil
}

// peerResult is the outcome of one verification by peer.py.
type peerResult struct {
	CPU   float64  `json:"cpu_ms"`
	Text  []string `json:"text"`
	Match bool     `json:"match"`
}

// peerProcess is a running peer.py.
type peerProcess struct {
	cmd     *exec.Cmd
	asks    io.WriteCloser
	answers *json.Decoder
	stderr  bytes.Buffer
}

// startPeer starts peer.py with the benchmark's pictures. MiniFASNet's makers publish only PyTorch files, so
// it gets the pack's conversion of them.
func (s *benchmark) startPeer(ctx context.Context, interpreter string) (*peerProcess, error) {
	models := filepath.Join(figure.BuildDir, "peers", "models")
	if err := os.MkdirAll(models, 0o755); err != nil {
		return nil, err
	}
	document, selfie := filepath.Join(s.dir, "document.jpg"), filepath.Join(s.dir, "selfie.jpg")
	files := map[string][]byte{document: s.in.Evidence.Document, selfie: s.in.Evidence.Selfie}
	for _, m := range s.one.Pack().Find(pack.FaceLiveness) {
		files[filepath.Join(models, m.File.Name)] = s.one.Pack().Bytes(m)
	}
	for name, data := range files {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			return nil, err
		}
	}
	p := &peerProcess{cmd: exec.CommandContext(ctx, interpreter, "-c", peerScript, models, document, selfie)}
	p.cmd.Env = append(os.Environ(), "ORT_DISABLE_TELEMETRY=1", "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1")
	p.cmd.Stderr = &p.stderr
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.answers = json.NewDecoder(out)
	if p.asks, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	return p, p.cmd.Start()
}

func (p *peerProcess) verify() (r peerResult, err error) {
	if _, err = fmt.Fprintln(p.asks); err == nil {
		err = p.answers.Decode(&r)
	}
	if err != nil {
		p.stop()
		return r, fmt.Errorf("peer.py: %w: %s", err, strings.TrimSpace(p.stderr.String()))
	}
	return r, nil
}

// stop ends the process. Its errors are ignored, because verify has reported those that matter.
func (p *peerProcess) stop() {
	_ = p.asks.Close()
	_ = p.cmd.Wait()
}
