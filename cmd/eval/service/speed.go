package service

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/pack"
)

// speedRun measures what one verification costs, on pictures that it makes itself.
type speedRun struct {
	*figure.Report
	rig.Options
	one              *engine.Engine // with one worker
	in               *rig.Inputs
	document, selfie string // their files
}

// Speed compares a verification with one in Python, and measures the program's size, start and memory.
func Speed(ctx context.Context, r *figure.Report, o rig.Options) error {
	s := &speedRun{Report: r, Options: o}
	parts, err := figure.Choose([]figure.Part{
		{Name: "peer", Figures: peerFigures(), Run: func(ctx context.Context) error { return rig.Confine(1, func() error { return s.peer(ctx) }) }},
		{Name: "program", Figures: binaryFigures(), Run: s.binary},
	}, o.Only)
	if err != nil {
		return err
	}
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	if s.one, err = rig.OpenEngine(1); err != nil {
		return err
	}
	defer s.one.Close()
	if s.in, err = rig.MakeInputs(ctx, s.one); err != nil {
		return err
	}
	s.document, s.selfie = filepath.Join(dir, "document.jpg"), filepath.Join(dir, "selfie.jpg")
	if err := errors.Join(os.WriteFile(s.document, s.in.Evidence.Document, 0o600), os.WriteFile(s.selfie, s.in.Evidence.Selfie, 0o600)); err != nil {
		return err
	}
	return r.Run(ctx, parts)
}

//go:embed speed.py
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
func peerEnvironment() *rig.Python {
	return &rig.Python{Name: "verification", Packages: []string{"rapidocr==3.10.0", "onnxruntime==1.28.0", "opencv-python-headless==4.13.0.92"}}
}

// peer compares a whole verification with one that is assembled from the usual Python packages. They take
// turns, so that a change in the machine's speed affects both.
func (s *speedRun) peer(ctx context.Context) error {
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
	if err := p.Ask("verify", new(peerResult)); err != nil {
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
		own, err := rig.Cost(func() (err error) { result, err = v.Verify(ctx, s.in.Evidence); return err })
		if err != nil {
			return err
		}
		var other peerResult
		if err := p.Ask("verify", &other); err != nil {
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

// peerResult is the outcome of one verification by speed.py.
type peerResult struct {
	CPU   float64  `json:"cpu_ms"`
	Text  []string `json:"text"`
	Match bool     `json:"match"`
}

// startPeer starts speed.py with the benchmark's pictures. MiniFASNet's makers publish only PyTorch files, so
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
	return rig.StartPeer(ctx, s.selfie+".log", env, interpreter, "-c", peerScript, models, s.document, s.selfie)
}

func binaryFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("binary_size", "MB", 1, "<=", 160), figure.Goal("start_ms", "ms", 0, "<=", 1500),
		figure.Info("start_verify_ms", "ms", 0), figure.Info("verify_rss", "MB", 0),
	}
}

const starts = 7

// binary measures the built program from outside: its size, and how long a
// command takes from exec to exit.
func (s *speedRun) binary(ctx context.Context) error {
	if s.LacksProgram(s.Report) {
		return nil
	}
	st, err := os.Stat(s.Program)
	if err != nil {
		return err
	}
	s.Measure("binary_size", float64(st.Size())/1e6)
	t := figure.Table{Title: "The program, from exec to exit", Head: []string{"command", "wall ms", "CPU ms", "peak memory, MB"},
		Note: fmt.Sprintf("Medians of %d runs after a warm-up, so the file is in the page cache. Peak memory includes the mapped parts of the "+
			"file.\n`face compare` uses the sample pictures as they are, `verify` pictures of 12 megapixels.", starts)}
	for _, c := range []struct {
		figure, name string
		args         []string
	}{
		{"start_ms", "face compare", []string{"face", "compare", rig.SamplePath("obama.jpg"), rig.SamplePath("obama2.jpg")}},
		{"start_verify_ms", "verify", []string{"verify", "--document", s.document, "--selfie", s.selfie}},
	} {
		var walls, cpus []float64
		for range 1 + starts {
			u, err := rig.Run(ctx, false, s.Program, c.args...)
			if err != nil {
				return err
			}
			walls, cpus = append(walls, u.Wall), append(cpus, u.CPU)
		}
		watched, err := rig.Run(ctx, true, s.Program, c.args...)
		if err != nil {
			return err
		}
		t.Add(c.name, whole(figure.Median(walls[1:])), whole(figure.Median(cpus[1:])), whole(watched.Peak))
		s.Measure(c.figure, figure.Median(walls[1:]))
		if c.name == "verify" {
			s.Measure("verify_rss", watched.Peak)
		}
	}
	s.Table(t)
	return nil
}
