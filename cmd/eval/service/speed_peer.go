package service

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/pack"
)

//go:embed speed.py
var peerScript string

func peerFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("call_cpu_ms", "ms", 0), figure.Info("python_cpu_ms", "ms", 0), figure.Goal("python_over_call", "ratio", 2, ">=", 1),
	}
}

// peerEnvironment has OpenCV 4, because 5.1 cannot run the SFace file.
func peerEnvironment() *rig.Python {
	return &rig.Python{Name: "verification", Packages: []string{"rapidocr==3.10.0", "onnxruntime==1.28.0", "opencv-python-headless==4.13.0.92"}}
}

// peer compares a node's verification with one that is assembled from the usual Python packages.
func (s *speedRun) peer(ctx context.Context, n *rig.Node) error {
	if s.lacksCamera() {
		return nil
	}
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
	defer p.Close()
	if _, err := s.askPeer(p, rig.CameraCards()[0]); err != nil { // a warm-up
		fmt.Fprintf(s.Out, "The Python program does not run: %v\n\n", err)
		s.Skip("no-peer")
		return nil
	}
	t := figure.Table{Title: "One API call, beside Python", Head: []string{"real pictures", "Gatehouse, CPU ms", "Python, CPU ms", "Python over Gatehouse"},
		Note: "Means. A ratio above 1 means that Gatehouse is faster."}
	add := func(row string, ours, theirs float64) {
		t.Add(row, whole(ours), whole(theirs), fmt.Sprintf("%.2f", theirs/ours))
	}
	var ours, theirs float64
	for _, kind := range []struct {
		row   string
		shots []rig.CameraShot
	}{{"5 passports", rig.CameraPassports()}, {"5 card fronts", rig.CameraCards()}} {
		own, other, err := s.takeTurns(ctx, n, p, slices.Repeat(kind.shots, s.IfQuick(1, 2)))
		if err != nil {
			return err
		}
		add(kind.row, own, other)
		ours += own / 2
		theirs += other / 2
	}
	add("all", ours, theirs)
	s.Table(t)
	s.Measure("call_cpu_ms", ours)
	s.Measure("python_cpu_ms", theirs)
	s.Measure("python_over_call", theirs/ours)
	return nil
}

// takeTurns returns the mean CPU milliseconds of the node and the peer. They alternate, so that a change in the machine's
// speed affects both.
func (s *speedRun) takeTurns(ctx context.Context, n *rig.Node, p *rig.Peer, shots []rig.CameraShot) (ours, theirs float64, err error) {
	for _, shot := range shots {
		front, err := os.ReadFile(s.cameraPath(shot.File))
		if err != nil {
			return 0, 0, err
		}
		own, err1 := s.call(ctx, n, front, nil)
		other, err2 := s.askPeer(p, shot)
		if err := errors.Join(err1, err2); err != nil {
			return 0, 0, err
		}
		ours += own / float64(len(shots))
		theirs += other / float64(len(shots))
	}
	return ours, theirs, nil
}

// askPeer returns the CPU milliseconds of one verification by speed.py.
func (s *speedRun) askPeer(p *rig.Peer, shot rig.CameraShot) (float64, error) {
	var result struct {
		CPU  float64  `json:"cpu_ms"`
		Text []string `json:"text"`
	}
	if err := p.Ask([]string{s.cameraPath(shot.File), rig.SamplePath(selfieSample)}, &result); err != nil {
		return 0, err
	}
	if !strings.Contains(strings.ToUpper(strings.Join(result.Text, "")), shot.Surname) {
		return 0, fmt.Errorf("the Python program did not read %s in %s, so its time would mean nothing", shot.Surname, shot.File)
	}
	return result.CPU, nil
}

// startPeer starts speed.py. MiniFASNet's makers publish only PyTorch files, so
// it gets the pack's conversion of them.
func (s *speedRun) startPeer(ctx context.Context, interpreter string) (*rig.Peer, error) {
	models := filepath.Join(figure.BuildDir, "peers", "models")
	if err := os.MkdirAll(models, 0o755); err != nil {
		return nil, err
	}
	for _, m := range s.one.Pack().Find(pack.FaceLiveness) {
		if err := os.WriteFile(filepath.Join(models, m.File.Name), s.one.Pack().Bytes(m), 0o600); err != nil {
			return nil, err
		}
	}
	env := []string{"ORT_DISABLE_TELEMETRY=1", "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1"}
	return rig.StartPeer(ctx, s.selfie+".log", env, interpreter, "-c", peerScript, models)
}
