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
	"gatehouse/cmd/eval/decisions"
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
	document, selfie string         // files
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
	in, err := rig.MakeInputs(ctx, s.one)
	if err != nil {
		return err
	}
	s.document, s.selfie = filepath.Join(dir, "document.jpg"), filepath.Join(dir, "selfie.jpg")
	if err := errors.Join(os.WriteFile(s.document, in.Evidence.Document, 0o600), os.WriteFile(s.selfie, in.Evidence.Selfie, 0o600)); err != nil {
		return err
	}
	return r.Run(ctx, parts)
}

//go:embed speed.py
var peerScript string

// peerRounds and cameraRounds are small because the peer takes seconds for each.
const peerRounds, cameraRounds = 5, 9

func peerFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("verification_cpu_ms", "ms", 0), figure.Info("verification_python_cpu_ms", "ms", 0),
		figure.Goal("verification_over_python", "ratio", 2, ">=", 8),
		figure.Info("verification_camera_cpu_ms", "ms", 0), figure.Info("verification_camera_python_cpu_ms", "ms", 0),
		figure.Goal("verification_camera_over_python", "ratio", 2, ">=", 8),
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
	if err := p.Ask([]string{s.document, s.selfie}, new(peerResult)); err != nil {
		fmt.Fprintf(s.Out, "The Python program does not run: %v\n\n", err)
		s.Skip("no-peer")
		return nil
	}
	t := figure.Table{Title: "A whole verification, beside Python", Head: []string{"document", "Gatehouse, CPU ms", "Python, CPU ms", "ratio"},
		Note: fmt.Sprintf("Medians of %d runs, or of the frames, in turn and after a warm-up, on one core and from the same two files. Python is "+
			"RapidOCR,\nOpenCV's YuNet and SFace, and MiniFASNet. Both decode the files, read the page with the same text models, compare the faces "+
			"and check\nliveness. RapidOCR has its default settings: it searches the whole picture at up to 2,000 pixels and reads every line. "+
			"Gatehouse searches\nthe page above the MRZ, and reads the lines that it compares with the MRZ. It also runs a second face recogniser "+
			"and the selfie checks, and\nlooks for an overprint, a ghost portrait, a photocopy and a screen.", peerRounds)}
	if err := s.compare(ctx, p, &t, "drawn, 12 megapixels", "verification", slices.Repeat([]string{s.document}, peerRounds)); err != nil {
		return err
	}
	if all, err := decisions.CameraPassports(s.Data); err != nil {
		fmt.Fprintf(s.Out, "The real pictures cannot be read (%v); name the data's folder with --data.\n\n", err)
		s.Skip("no-data")
	} else {
		var some []string
		for i := range cameraRounds {
			some = append(some, all[(2*i+1)*len(all)/(2*cameraRounds)])
		}
		if err := s.compare(ctx, p, &t, fmt.Sprintf("%d frames of a real camera", len(some)), "verification_camera", some); err != nil {
			return err
		}
	}
	s.Table(t)
	return nil
}

// compare adds a row to t and measures the figures that begin with name.
func (s *speedRun) compare(ctx context.Context, p *rig.Peer, t *figure.Table, row, name string, documents []string) error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	v := measurement.New(s.one, rules, time.Now).WithSpecimenWaiver()
	var ours, theirs, ratios []float64
	for _, file := range documents {
		var in measurement.Evidence
		if in.Document, err = os.ReadFile(file); err != nil {
			return err
		}
		if in.Selfie, err = os.ReadFile(s.selfie); err != nil {
			return err
		}
		var result *measurement.Result
		own, err := rig.Cost(func() (err error) { result, err = v.Verify(ctx, in); return err })
		if err != nil {
			return err
		}
		var other peerResult
		if err := p.Ask([]string{file, s.selfie}, &other); err != nil {
			return err
		}
		if file == s.document && (!other.Match || !slices.Contains(other.Text, result.Document.MRZ.Fields.Number)) {
			return fmt.Errorf("the Python program did not read the number or match the faces, so its time would mean nothing: %+v", other)
		}
		ours, theirs, ratios = append(ours, own), append(theirs, other.CPU), append(ratios, other.CPU/own)
	}
	t.Add(row, whole(figure.Median(ours)), whole(figure.Median(theirs)), fmt.Sprintf("%.1f", figure.Median(ratios)))
	s.Measure(name+"_cpu_ms", figure.Median(ours))
	s.Measure(name+"_python_cpu_ms", figure.Median(theirs))
	s.Measure(name+"_over_python", figure.Median(ratios))
	return nil
}

// peerResult is the outcome of one verification by speed.py.
type peerResult struct {
	CPU   float64  `json:"cpu_ms"`
	Text  []string `json:"text"`
	Match bool     `json:"match"`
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

func binaryFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("binary_size", "MB", 1, "<=", 160), figure.Goal("start_ms", "ms", 0, "<=", 1500),
		figure.Info("start_verify_ms", "ms", 0), figure.Goal("verify_rss", "MB", 0, "<=", 350),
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
