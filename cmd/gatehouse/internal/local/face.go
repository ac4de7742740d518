package local

import (
	"context"
	"fmt"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/face"
)

func FaceCommands() []cli.Command {
	return []cli.Command{{
		Name: "face inspect", Args: "FILE…", Summary: "find faces; measure quality and liveness",
		Manual: `
Prints the position, quality and liveness of every face in each picture. The position is
a box (x, y, w, h) and five landmarks, in pixels of the upright original. The quality
measures are named as in ISO/IEC 29794-5. Each measure is shown with its unit and
whether it passed. A picture without a face gives an empty list.`,
		OwnArgs: true,
		Run:     runFaceInspect,
	}, {
		Name: "face compare", Args: "A B", Summary: "compare the largest faces of two pictures",
		Manual: `
Prints the similarity of the two faces (-1 to 1), and whether it reaches the model
pack's match threshold. It also prints the false match rate at that similarity: how
often two different people of the same group and sex reach it.`,
		Requires: "two files",
		Run:      runFaceCompare,
	}, {
		Name: "face embed", Args: "FILE…", Summary: "print the template of each picture's largest face",
		Manual: "\nPrints the face template: a unit vector computed by the model pack's face recognition\nmodels. Templates of different " +
			"packs cannot be compared. With --models\ngatehouse-default-1 it prints the templates of releases 0.2.0 and 0.3.0, and with\n" +
			"gatehouse-default-2 those of 0.4.0.",
		OwnArgs: true,
		Run:     runFaceEmbed,
	}}
}

type inspectResult struct {
	File   string          `json:"file"`
	Width  int             `json:"width"`
	Height int             `json:"height"`
	Faces  []inspectedFace `json:"faces"`
}

type inspectedFace struct {
	face.Face
	Quality    face.Quality    `json:"quality"`
	Liveness   face.Liveness   `json:"liveness"`
	Visibility face.Visibility `json:"visibility"`
}

func runFaceInspect(ctx context.Context, c *cli.Call, files []string) error {
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	return cli.RunBatch(ctx, c, files, e.Workers(), func(ctx context.Context, file string) (inspectResult, error) {
		p, err := cli.OpenDecodedPicture(ctx, e, file)
		if err != nil {
			return inspectResult{}, err
		}
		out := inspectResult{File: file, Width: p.FullWidth, Height: p.FullHeight, Faces: []inspectedFace{}}
		found, err := e.Faces.Detect(ctx, p)
		if err != nil {
			return out, err
		}
		for _, f := range found {
			one := inspectedFace{Face: f}
			if one.Liveness, one.Visibility, err = e.Faces.AssessSelfie(ctx, p, &f); err != nil {
				return out, err
			}
			if one.Quality, err = face.MeasureQuality(p, &f); err != nil {
				return out, err
			}
			out.Faces = append(out.Faces, one)
		}
		return out, nil
	}, func(r inspectResult) {
		var w cli.Text
		w.Printf("%s: %d×%d, %s\n", r.File, r.Width, r.Height, cli.Plural(len(r.Faces), "face"))
		for _, f := range r.Faces {
			w.Printf("  box %.0f,%.0f %.0f×%.0f score %.3f liveness %s (%.3f)\n", f.Box.X, f.Box.Y, f.Box.W,
				f.Box.H, f.Score, f.Liveness.Verdict, f.Liveness.Live)
			for _, n := range face.QualityNames() {
				q := f.Quality[n]
				w.Row("  "+n, fmt.Sprintf("%.3g %s", q.Value, q.Unit), cli.FormatPassed(q.Passed))
			}
			for _, c := range f.Visibility {
				w.Row("  "+c.Name, fmt.Sprintf("%.3g %s", c.Value, c.Unit), cli.FormatPassed(c.Passed))
			}
		}
		fmt.Fprint(c.Out, w.String())
	})
}

// embedFile returns the template of the largest face in a picture file.
func embedFile(ctx context.Context, e *engine.Engine, file string) (face.Template, error) {
	p, err := cli.OpenDecodedPicture(ctx, e, file)
	if err != nil {
		return face.Template{}, err
	}
	found, err := e.Faces.Detect(ctx, p)
	if err != nil {
		return face.Template{}, err
	}
	if len(found) == 0 {
		return face.Template{}, cli.Refusef(file, "%w; use a well-lit picture that shows the whole face", face.ErrNoFace)
	}
	if d := found[0].EyeDistance(); d < face.MinEyeDistance {
		return face.Template{}, cli.Refusef(file,
			"the face is too small: %.0f pixels between the eyes, at least %d are needed; use a larger picture", d, face.MinEyeDistance)
	}
	return e.Faces.Embed(ctx, p, &found[0])
}

func runFaceCompare(ctx context.Context, c *cli.Call, files []string) error {
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	var t [2]face.Template
	for i, f := range files {
		if t[i], err = embedFile(ctx, e, f); err != nil {
			return err
		}
	}
	r, err := e.Faces.Compare(t[0], t[1])
	if err != nil {
		return err
	}
	verdict := "not the same person at this threshold"
	if r.Match {
		verdict = "match"
	} else if r.Review {
		verdict = "no match, but similar enough for a manual review"
	}
	c.Showf(r, "similarity %.4f, threshold %.4f: %s\nFMR at this similarity ≤ %.1e, at the threshold %.1e (%s)\n",
		r.Similarity, r.Threshold, verdict, r.FMR, r.ThresholdFMR, r.Model)
	return nil
}

type embedResult struct {
	File string `json:"file"`
	face.Template
}

func runFaceEmbed(ctx context.Context, c *cli.Call, files []string) error {
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	return cli.RunBatch(ctx, c, files, e.Workers(), func(ctx context.Context, file string) (embedResult, error) {
		t, err := embedFile(ctx, e, file)
		return embedResult{file, t}, err
	}, func(r embedResult) {
		fmt.Fprintf(c.Out, "%s: %s, %d dimensions, strength %.2f\n  %.4f …  (--json prints all)\n", r.File, r.Model,
			len(r.Vector), r.Strength, r.Vector[:min(8, len(r.Vector))])
	})
}
