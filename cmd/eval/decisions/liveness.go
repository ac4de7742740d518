package decisions

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Liveness counts what the look at the whole frame changes, and the honest people who are taken for an attack. It then does
// the same with bars, with bystanders and from closer by.
func Liveness(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("honest_failed_by_scene_pct", "%", 1, "<=", 1))
	if found, _ := filepath.Glob(filepath.Join(o.Data, recordingsDir, "*.mp4")); len(found) == 0 {
		r.Skip("no-data")
		return nil
	}
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		r.Skip("no-ffmpeg")
		return nil
	}
	e, err := rig.OpenEngine(0)
	if err != nil {
		return err
	}
	defer e.Close()
	table := figure.Table{Title: "Verdicts of passive liveness",
		Head: []string{"pictures", "faces", "live", "failed only by the whole frame", "attack", "attack, and a failed selfie check"}}
	worst := 0.0
	for _, set := range []struct {
		name, pattern        string
		isHonest, isOnScreen bool
	}{
		{"honest: London, frontal", londonDir + "/*/*.jpg", true, false},
		{"honest: London, turned by about 40°", turnedDir + "/*/*.jpg", true, false},
		{"honest: frames of six recordings", recordingsDir + "/*.[mg]??", true, false},
		{"attack: a real print and a real phone", "liveness/minivision_sample/fake/*.jpg", false, false},
		{"attack: real printed portraits, on documents", "documents/camera/colour/*.jpg", false, false},
		{"attack: London on a monitor (simulated)", londonDir + "/*/*_neutral.jpg", false, true},
		{"attack: the recordings on a monitor (simulated)", recordingsDir + "/*.[mg]??", false, true},
	} {
		paths, _ := filepath.Glob(filepath.Join(o.Data, set.pattern)) // the patterns are valid
		results := make([][]face.Liveness, len(paths))
		err := figure.Each(ctx, r.Progress, set.name, len(paths), e.Workers(), func(ctx context.Context, i int) error {
			pictures, err := readFrames(ctx, o.Data, paths[i])
			if err != nil {
				return err
			}
			for k := 0; set.isOnScreen && k < len(pictures); k++ {
				pictures[k] = specimen.OnMonitor(pictures[k])
			}
			results[i], err = assessSelfies(ctx, e, pictures)
			return err
		})
		if err != nil {
			return err
		}
		if framed := addVerdicts(&table, set.name, slices.Concat(results...)); set.isHonest {
			worst = max(worst, framed)
		}
	}
	r.Measure("honest_failed_by_scene_pct", worst)
	r.Table(table)
	return measureFramings(ctx, r, e, o.Data)
}

// addVerdicts adds a row, and returns the percentage that failed only by the whole frame.
func addVerdicts(table *figure.Table, name string, all []face.Liveness) float64 {
	var live, framed, attack, checked int
	for _, l := range all {
		switch {
		case l.Verdict == face.Live:
			live++
		case l.Framed:
			framed++
		case l.Verdict == face.Attack && l.Defect == "":
			attack++
		case l.Verdict == face.Attack:
			checked++
		}
	}
	table.Add(name, strconv.Itoa(len(all)), strconv.Itoa(live), strconv.Itoa(framed), strconv.Itoa(attack), strconv.Itoa(checked))
	return 100 * float64(framed) / float64(max(1, len(all)))
}

// readFrames returns a photograph, or about two frames a second from the first 45 seconds of a recording.
func readFrames(ctx context.Context, data, path string) (frames []*picture.Picture, err error) {
	if filepath.Ext(path) == ".jpg" {
		p, err := readPicture(ctx, path)
		return []*picture.Picture{p}, err
	}
	all, err := cut{file: filepath.Base(path), to: 375}.extract(ctx, data)
	for some := range slices.Chunk(all, 4) {
		frames = append(frames, some[0])
	}
	return frames, err
}

// assessSelfies returns the liveness of each picture that shows a face.
func assessSelfies(ctx context.Context, e *engine.Engine, pictures []*picture.Picture) (all []face.Liveness, err error) {
	for _, p := range pictures {
		found, err := e.Faces.Detect(ctx, p)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			continue
		}
		l, _, err := e.Faces.AssessSelfie(ctx, p, &found[0])
		if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}
