package service

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
)

const selfieSample = "obama2.jpg"

// speedRun measures what one verification costs.
type speedRun struct {
	*figure.Report
	rig.Options
	one              *engine.Engine // with one worker
	document, selfie string         // files of 12 megapixels
	passport, face   []byte         // a drawn passport, and the selfie of all verifications on a node
}

// Speed compares a verification with one in Python, with a journey through the capture page and with the costliest pictures.
// It also measures the program's size, start and memory.
func Speed(ctx context.Context, r *figure.Report, o rig.Options) error {
	s := &speedRun{Report: r, Options: o}
	parts, err := figure.Choose([]figure.Part{
		s.onNode("peer", peerFigures(), s.peer),
		s.onNode("journeys", journeyFigures(), s.journeys),
		s.onNode("costliest", costliestFigures(), s.costliest),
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
	if s.face, err = os.ReadFile(rig.SamplePath(selfieSample)); err != nil {
		return err
	}
	passport, err := rig.DrawDocument(ctx, s.one, mrz.TD3)
	if err != nil {
		return err
	}
	s.passport = onTable(passport.Image, 1, 1)
	return r.Run(ctx, parts)
}

// onNode returns a part that measures a new node, once that has verified a passport.
func (s *speedRun) onNode(name string, figures []figure.Figure, run func(context.Context, *rig.Node) error) figure.Part {
	return figure.Part{Name: name, Figures: figures, Run: func(ctx context.Context) error {
		if s.LacksProgram(s.Report) {
			return nil
		}
		return rig.WithNewNode(ctx, s.Report, s.Program, func(n *rig.Node) error {
			if _, err := s.call(ctx, n, s.passport, nil); err != nil {
				return err
			}
			return run(ctx, n)
		})
	}}
}

// call returns the CPU milliseconds of a new person's verification in one API call. back may be nil.
func (s *speedRun) call(ctx context.Context, n *rig.Node, front, back []byte) (float64, error) {
	return n.Cost(func() error {
		session, err := n.Verify(ctx, rand.Text(), measurement.Evidence{Document: front, DocumentBack: back, Selfie: s.face})
		if err != nil {
			return err
		}
		return awaitResult(ctx, n, session.Id)
	})
}

// awaitResult waits until a session is decided, or returned for a retake.
func awaitResult(ctx context.Context, n *rig.Node, id string) error {
	for {
		switch session, err := n.Branch.Session(ctx, id, time.Second); {
		case err != nil:
			return err
		case session.State == "failed":
			return errors.New("the verification failed, so its time would mean nothing")
		case session.State != "submitted" && session.State != "processing":
			return nil
		}
	}
}

// cameraPath returns the path of a real picture of the evaluation data.
func (s *speedRun) cameraPath(name string) string {
	return filepath.Join(s.Data, "documents", "camera", name)
}

// lacksCamera skips the current part's figures if the real pictures are missing.
func (s *speedRun) lacksCamera() bool {
	_, err := os.Stat(s.cameraPath(""))
	if err != nil {
		fmt.Fprintf(s.Out, "The real pictures cannot be read (%v); name the data's folder with --data.\n\n", err)
		s.Skip("no-data")
	}
	return err != nil
}

func binaryFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("binary_size", "MB", 1, "<=", 170), figure.Goal("start_ms", "ms", 0, "<=", 1500),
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
