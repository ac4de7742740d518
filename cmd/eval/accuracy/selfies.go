package accuracy

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

const (
	turnedDir  = "faces/london-turned" // POSE/PERSON_NUMBER.jpg
	animalsDir = "faces/not-human"
	// frontalYaw is the most by which a face of FairFace is turned if it stands for a selfie.
	frontalYaw = 20
)

// selfie is what the checks made of one picture.
type selfie struct {
	kind, group string
	defect      face.Defect // "" if it was accepted
	yaw         float64
}

// The kinds of pictures that are not named after what is drawn on them.
const (
	honestWeb, honestStudio = "FairFace, frontal", "London, frontal"
	turned, animal          = "London, turned by about 40°", "animals"
	realGlasses, realGrey   = "FairFace, real dark glasses", "FairFace, grey photographs"
	drawnMask, drawnGlasses = "drawn mask (simulated)", "drawn dark glasses (simulated)"
	madeGrey, madeSepia     = "made grey (simulated)", "made sepia (simulated)"
	clothMask, clearGlasses = "skin-coloured, patterned mask (simulated)", "clear, reflecting glasses in dim light (simulated)"
	noFace                  = face.Defect("no face")
)

// Selfies counts the pictures that the checks of a selfie accept.
func Selfies(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("honest_asked_again_pct", "%", 1, "<=", 2), figure.Goal("worst_group_asked_again_pct", "%", 1, "<=", 4),
		figure.Goal("worst_kind_accepted_pct", "%", 1, "<=", 5),
		figure.Goal("frontal_yaw_most", "degrees", 1, "<=", 10), figure.Goal("turned_yaw_least", "degrees", 1, ">=", 25))
	var names []string
	for _, pattern := range []string{londonDir + "/*/*.jpg", turnedDir + "/*/*.jpg", animalsDir + "/*.jpg", fairFaceDir + "/*/*.jpg"} {
		found, _ := fs.Glob(os.DirFS(o.Data), pattern) // the patterns are valid
		if len(found) == 0 {
			r.Skip("no-data")
			return nil
		}
		names = append(names, slices.DeleteFunc(found, isForFitting)...)
	}
	e, err := rig.OpenEngine(0)
	if err != nil {
		return err
	}
	defer e.Close()
	r.Setup = "model pack " + e.Pack().Name()
	results := make([][]selfie, len(names))
	err = figure.Each(ctx, r.Progress, "selfies", len(names), e.Workers(), func(ctx context.Context, i int) error {
		b, err := fs.ReadFile(os.DirFS(o.Data), names[i])
		if err == nil {
			results[i], err = checkPicture(ctx, e.Faces, names[i], b, i)
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, all := range results {
		for _, s := range all {
			if o.Verbose && (s.kind == honestWeb || s.kind == honestStudio || s.kind == clearGlasses) != (s.defect == "") {
				fmt.Fprintln(r.Out, names[i], s.kind, s.defect)
			}
		}
	}
	reportSelfies(r, slices.Concat(results...))
	return nil
}

func personOf(name string) string { return strings.TrimSuffix(path.Base(name), ".jpg") }

func isForFitting(name string) bool {
	return strings.HasPrefix(name, fairFaceDir) && len(halve([]calibrate.Sample{{Person: personOf(name)}}).fit) > 0
}

// checkPicture checks picture number n, and if it is an honest one, also a copy with a cover or without colour.
func checkPicture(ctx context.Context, a *face.Analyser, name string, file []byte, n int) ([]selfie, error) {
	p, err := engine.Decode(ctx, file)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(name, fairFaceDir) || strings.HasPrefix(name, animalsDir) { // these faces fill their pictures, unlike a selfie's
		w, h := p.Width*3/2, p.Height*3/2
		p = p.Extract(w, h, picture.Affine(1, 0, float64(-p.Width/4), 0, 1, float64(-p.Height/4)), picture.Replicate)
	}
	s, at, err := checkSelfie(ctx, a, p)
	s.group, _, _ = strings.Cut(path.Base(path.Dir(name)), "_")
	switch label := fairFaceLabel(personOf(name)); {
	case err != nil:
		return nil, err
	case strings.HasPrefix(name, animalsDir):
		s.kind = animal
	case strings.HasPrefix(name, turnedDir):
		s.kind = turned
	case strings.HasPrefix(name, londonDir):
		s.kind = honestStudio
	case at == nil || s.yaw > frontalYaw:
		return nil, nil
	case label == "dark-glasses":
		s.kind = realGlasses
	case label == "grey" || isGreyFile(p):
		s.kind = realGrey
	case label != "":
		return nil, nil
	default:
		s.kind = honestWeb
	}
	if s.kind != honestWeb && s.kind != honestStudio || at == nil {
		return []selfie{s}, nil
	}
	kind := []string{drawnMask, drawnGlasses, clothMask, clearGlasses, madeGrey, madeSepia}[n%6]
	changed, _, err := checkSelfie(ctx, a, map[string]func() *picture.Picture{
		drawnMask:    func() *picture.Picture { return specimen.WithMask(p, *at) },
		drawnGlasses: func() *picture.Picture { return specimen.WithDarkGlasses(p, *at) },
		clothMask:    func() *picture.Picture { return specimen.WithClothMask(p, *at) },
		clearGlasses: func() *picture.Picture { return specimen.WithClearGlasses(p, *at) },
		madeGrey:     func() *picture.Picture { return specimen.InGrey(p, [3]float32{1, 1, 1}) },
		madeSepia:    func() *picture.Picture { return specimen.InGrey(p, [3]float32{1, 0.85, 0.65}) },
	}[kind]())
	changed.kind = kind
	return []selfie{s, changed}, err
}

// checkSelfie checks a picture as a verification does. It returns no landmarks if the picture is too poor for the visibility checks.
func checkSelfie(ctx context.Context, a *face.Analyser, p *picture.Picture) (s selfie, at *specimen.Landmarks, err error) {
	found, err := a.Detect(ctx, p)
	if err != nil || len(found) == 0 {
		return selfie{defect: noFace}, nil, err
	}
	f := &found[0]
	aligned, err := f.Align(p)
	if err != nil {
		return selfie{defect: noFace}, nil, nil
	}
	v, err := a.AssessVisibility(ctx, p, f)
	if d := f.Defect(aligned); err != nil || !v.Explains(d) {
		return selfie{defect: d}, nil, err
	}
	at = new(specimen.Landmarks)
	for i, point := range f.Landmarks {
		at[i] = point
	}
	return selfie{defect: v.Defect(), yaw: v[len(v)-1].Value}, at, nil
}

// isGreyFile reports whether the channels of a picture hardly differ anywhere.
func isGreyFile(p *picture.Picture) bool {
	for rgb := range slices.Chunk(p.Pix, 3) {
		if slices.Max(rgb)-slices.Min(rgb) > 8 {
			return false
		}
	}
	return true
}

// defectCounts counts the pictures of one kind and group, or of all groups if that is "", by their defect.
type defectCounts map[face.Defect]int

func countDefects(all []selfie, kind, group string) (t defectCounts, pictures int) {
	t = defectCounts{}
	for _, s := range all {
		if s.kind == kind && (group == "" || s.group == group) {
			t[s.defect]++
			pictures++
		}
	}
	return t, pictures
}

func reportSelfies(r *figure.Report, all []selfie) {
	reasons := []face.Defect{face.NotHuman, face.Grey, face.Masked, face.DarkGlasses, face.Turned}
	table := figure.Table{Title: "Selfies that are accepted, and why the others are not",
		Head: []string{"pictures", "count", "accepted, %", "no human face", "grey", "mask", "dark glasses", "turned", "no face, or too poor"}}
	add := func(kind, group string) (accepted float64) {
		t, n := countDefects(all, kind, group)
		accepted = 100 * float64(t[""]) / float64(max(1, n))
		row, rest := []string{strings.TrimSuffix(kind+": "+group, ": "), strconv.Itoa(n), figure.Percent(accepted, n)}, n-t[""]
		for _, d := range reasons {
			row, rest = append(row, strconv.Itoa(t[d])), rest-t[d]
		}
		table.Add(append(row, strconv.Itoa(rest))...)
		return accepted
	}
	r.Measure("honest_asked_again_pct", 100-min(add(honestStudio, ""), add(honestWeb, "")))
	groups, frontal, least := map[string]bool{}, 0.0, 90.0
	for _, s := range all {
		switch s.kind {
		case honestWeb:
			groups[s.group] = true
		case honestStudio:
			frontal = max(frontal, s.yaw)
		case turned:
			least = min(least, s.yaw)
		}
	}
	worstGroup := 0.0
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		worstGroup = max(worstGroup, 100-add(honestWeb, group))
	}
	add(clearGlasses, "")
	worstKind, worstShare := "", -1.0
	for _, kind := range []string{animal, drawnMask, clothMask, drawnGlasses, madeGrey, madeSepia, realGlasses, realGrey} {
		if share := add(kind, ""); share > worstShare {
			worstKind, worstShare = kind, share
		}
	}
	add(turned, "")
	r.Measure("worst_group_asked_again_pct", worstGroup)
	defects, pictures := countDefects(all, worstKind, "")
	r.MeasureShare("worst_kind_accepted_pct", defects[""], max(1, pictures))
	r.Measure("frontal_yaw_most", frontal)
	r.Measure("turned_yaw_least", least)
	table.Note = fmt.Sprintf("In all groups of the London set, the frontal portraits are measured as turned by at most %.0f°, "+
		"and the turned ones by at least %.0f°.",
		frontal, least)
	r.Table(table)
}
