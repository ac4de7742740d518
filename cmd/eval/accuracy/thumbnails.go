package accuracy

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
)

// Thumbnails measures false matches with portraits of the size of Aadhaar's, and prints the thresholds for engine/pack/thumbnail.go.
func Thumbnails(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("thumbnail_false_matches", "%", 3, "<=", 100*pack.DefaultThumbnailFMR))
	if _, err := os.Stat(path.Join(o.Data, londonDir)); err != nil {
		r.Skip("no-data")
		return nil
	}
	packs, err := rig.Packs()
	if err != nil {
		return err
	}
	c := &corpus{Data: o.Data, Progress: r.Progress}
	if c.Engine, err = rig.OpenEngine(0); err != nil {
		return err
	}
	defer c.Engine.Close()
	table := figure.Table{
		Title: "Matches with a portrait of 60 pixels",
		Head:  []string{"pack", "rate", "threshold", "false matches, FairFace", "false matches, London", "holders matched, London"},
	}
	for _, p := range packs {
		web, err := c.compareThumbnails(ctx, p, fairFaceDir, "indian_*")
		if err != nil {
			return err
		}
		studio, err := c.compareThumbnails(ctx, p, londonDir, "*")
		if err != nil {
			return err
		}
		for _, rate := range []float64{pack.HighestThumbnailFMR, pack.DefaultThumbnailFMR, pack.LowestThumbnailFMR} {
			threshold := max(web.fit.Threshold(rate), web.fit.NormalThreshold(rate), studio.fit.NormalThreshold(rate))
			count := func(d *calibrate.Distribution) string { return fmt.Sprintf("%d of %d", d.Count(threshold), d.Pairs) }
			table.Add(p.Name(), fmt.Sprint(rate), fmt.Sprintf("%.4f", threshold), count(web.heldOut), count(studio.heldOut), count(studio.holders))
			if p == packs[0] && rate == pack.DefaultThumbnailFMR {
				r.Measure("thumbnail_false_matches", 100*max(web.heldOut.Rate(threshold), studio.heldOut.Rate(threshold)))
			}
		}
	}
	r.Table(table)
	return nil
}

// thumbnailScores holds the similarities of thumbnails and selfies: of different people in each half of a data set, and of all holders.
type thumbnailScores struct{ fit, heldOut, holders *calibrate.Distribution }

// compareThumbnails compares the people in some folders of a data set. The London set has one picture for the thumbnail and
// one for the selfie, while FairFace's only picture serves as both.
func (c *corpus) compareThumbnails(ctx context.Context, p *pack.Pack, dir, folders string) (s thumbnailScores, err error) {
	e, err := c.Engine.WithPack(p)
	if err != nil {
		return s, err
	}
	defer e.Close()
	names, err := fs.Glob(os.DirFS(path.Join(c.Data, dir)), folders+"/*.jpg")
	if err != nil || len(names) == 0 {
		return s, fmt.Errorf("%s in %s holds no pictures; name the evaluation data with --data", dir, c.Data)
	}
	small, whole := make([]face.Template, len(names)), make([]face.Template, len(names))
	err = figure.Each(ctx, c.Progress, p.Name()+", thumbnails of "+dir, len(names), e.Workers(), func(ctx context.Context, i int) (err error) {
		small[i], whole[i], err = embedBothSizes(ctx, e, path.Join(c.Data, dir, names[i]))
		return err
	})
	if err != nil {
		return s, err
	}
	samples := func(of []face.Template) []calibrate.Sample {
		set := &templateSet{Dim: p.Dimension()}
		for i, t := range of {
			if t.Vector != nil {
				set.Names, set.Vectors = append(set.Names, names[i]), append(set.Vectors, t.Vector...)
			}
		}
		return label(set, dir)
	}
	thumbnails, selfies := samples(small), samples(whole)
	s.fit, _ = calibrate.Across(halve(thumbnails).fit, selfies)
	s.heldOut, _ = calibrate.Across(halve(thumbnails).heldOut, selfies)
	_, s.holders = calibrate.Across(thumbnails, selfies)
	return s, nil
}

func embedBothSizes(ctx context.Context, e *engine.Engine, name string) (small, whole face.Template, err error) {
	file, err := os.ReadFile(name)
	if err != nil {
		return small, whole, err
	}
	p, err := e.Decode(ctx, file)
	if err != nil {
		return small, whole, err
	}
	found, err := e.Faces.Detect(ctx, p)
	if len(found) == 0 || err != nil {
		return small, whole, err
	}
	if !strings.Contains(name, "_neutral") {
		whole, err = e.Faces.Embed(ctx, p, &found[0])
	}
	if strings.Contains(name, "_smiling") || err != nil {
		return small, whole, err
	}
	if file, err = rig.Thumbnail(ctx, p, &found[0]); err != nil {
		return small, whole, err
	}
	if p, err = e.Decode(ctx, file); err != nil {
		return small, whole, err
	}
	small, err = e.Faces.EmbedThumbnail(ctx, p)
	return small, whole, err
}
