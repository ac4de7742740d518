package main_test

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gatehouse/store/testtier"
)

func TestVerifyPrintsTheContract(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	o := decodeOne[jsonObject](t, mustRun(t, "verify", "--document", passport, "--selfie", obama2, "--frame", obama, "--json"))
	o.assertFields(t, "verify", "decision", "reasons", "signals", "document", "face", "timings_ms", "models", "assurance", "print")
	if d := decodeField[string](t, o, "decision"); d != "accepted" {
		t.Errorf("decision %q because of %s", d, o["reasons"])
	}
	similarities := 0
	for _, s := range decodeField[[]jsonObject](t, o, "signals") {
		s.assertFields(t, "signal", "name", "status")
		if decodeField[string](t, s, "status") != "unavailable" {
			s.assertFields(t, "signal", "value", "unit")
		}
		if name := decodeField[string](t, s, "name"); strings.HasPrefix(name, "face.") {
			similarities++
			s.assertFields(t, name, "value", "fmr", "threshold", "model")
			if f := decodeField[float64](t, s, "fmr"); f <= 0 || f > 1 {
				t.Errorf("%s: FMR %g", name, f)
			}
		}
	}
	if similarities != 2 {
		t.Errorf("%d similarities", similarities)
	}
	if ms := decodeField[map[string]float64](t, o, "timings_ms"); ms["total"] <= 0 || ms["document"] <= 0 || ms["face"] <= 0 {
		t.Errorf("timings %v", ms)
	}
	models := decodeField[[]struct{ Name, SHA256 string }](t, o, "models")
	if len(models) < 9 || slices.ContainsFunc(models, func(m struct{ Name, SHA256 string }) bool { return m.Name == "" || len(m.SHA256) != 64 }) {
		t.Errorf("models %+v", models)
	}
}

// The MRZ is read from the back of an identity card.
func TestVerifyReadsTheBack(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	v := decodeOne[struct {
		Decision string
		Document documentJSON
	}](t, mustRun(t, "verify", "--document", savePicture(t, "front.png", blankDocument(t)), "--document-back", passport, "--selfie", obama2, "--json"))
	if v.Decision != "accepted" || v.Document.MRZ == nil || !slices.Equal(v.Document.MRZ.Lines, passportMRZ) {
		t.Errorf("%+v", v)
	}
}

// A mismatch is not a program failure, and a frame of another person is detected.
func TestVerifyRejects(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, args := range [][]string{{"--selfie", biden}, {"--selfie", obama2, "--frame", biden}} {
		v := decodeOne[struct {
			Decision string
			Reasons  []struct{ Signal, Outcome, Text string }
		}](t, mustRun(t, append([]string{"verify", "--json", "--document", passport}, args...)...))
		if v.Decision != "rejected" || len(v.Reasons) == 0 || v.Reasons[0].Outcome != "rejected" || v.Reasons[0].Text == "" {
			t.Errorf("%q: %+v", args, v)
		}
	}
}

func TestFacePrintsTheContract(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	r := inspect(t, obama)
	if r.File != obama || r.Width != 910 || r.Height != 1137 || len(r.Faces) != 1 {
		t.Fatalf("face inspect: %+v", r)
	}
	f := r.Faces[0]
	if f.Box[2] <= 0 || f.Box[3] <= 0 || f.Score <= 0.7 || f.Score > 1 || len(f.Quality) != 11 {
		t.Errorf("face inspect: %+v", f)
	}
	for _, p := range f.Landmarks {
		if p[0] < f.Box[0] || p[1] < f.Box[1] || p[0] > f.Box[0]+f.Box[2] || p[1] > f.Box[1]+f.Box[3] {
			t.Errorf("landmark %v outside of box %v", p, f.Box)
		}
	}
	for name, q := range f.Quality {
		if q.Value == nil || q.Unit == "" || q.Passed == nil {
			t.Errorf("quality %s: %+v", name, q)
		}
	}
	for _, n := range []string{"live", "verdict", "threshold"} {
		if f.Liveness[n] == nil {
			t.Errorf("liveness %v lacks %s", f.Liveness, n)
		}
	}

	e := decodeOne[jsonObject](t, mustRun(t, "face", "embed", obama, "--json"))
	e.assertFields(t, "face embed", "file", "model", "embedding")
	length := 0.0
	vector := decodeField[[]float64](t, e, "embedding")
	for _, v := range vector {
		length += v * v
	}
	if len(vector) != 320 || math.Abs(length-1) > 1e-3 {
		t.Errorf("a vector of %d dimensions, squared length %g", len(vector), length)
	}

	for file, match := range map[string]bool{obama2: true, biden: false} {
		says := map[bool]string{true: ": match\nFMR", false: ": not the same person"}[match]
		if human := mustRun(t, "face", "compare", obama, file); !strings.Contains(human, says) {
			t.Errorf("face compare with %s: %q", file, human)
		}
		c := decodeOne[jsonObject](t, mustRun(t, "face", "compare", obama, file, "--json"))
		c.assertFields(t, "face compare", "similarity", "fmr", "match", "threshold", "model")
		s, limit := decodeField[float64](t, c, "similarity"), decodeField[float64](t, c, "threshold")
		if decodeField[bool](t, c, "match") != match || (s >= limit) != match || string(c["model"]) != string(e["model"]) {
			t.Errorf("face compare with %s: %s", file, c)
		}
	}
}

func TestDocumentReadPrintsTheContract(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	o := decodeOne[jsonObject](t, mustRun(t, "document", "read", passport, "--json"))
	human := mustRun(t, "document", "read", passport)
	for _, said := range append(slices.Clone(passportMRZ), passport, "passport", "TD3", "confirmed: the printed text says") {
		if !strings.Contains(human, said) {
			t.Errorf("document read lacks %q: %q", said, human)
		}
	}
	o.assertFields(t, "document read", "file", "type", "country", "mrz", "text", "fields", "conflicts", "quality", "timings_ms")
	mrz := decodeField[jsonObject](t, o, "mrz")
	mrz.assertFields(t, "mrz", "format", "lines", "valid", "checks", "repairs", "fields")
	decodeField[jsonObject](t, mrz, "fields").assertFields(t, "fields", "surname", "given_names", "number", "issuer", "nationality", "birth", "sex", "expiry")
	if c := decodeField[map[string]bool](t, mrz, "checks"); len(c) != 5 || !c["number"] || !c["birth"] || !c["expiry"] || !c["composite"] {
		t.Errorf("checks %v", c)
	}
	for _, text := range decodeField[[]jsonObject](t, o, "text") {
		text.assertFields(t, "text", "text", "score", "box")
	}
	if f, country := decodeField[string](t, o, "file"), decodeField[string](t, o, "country"); f != passport || country != "UTO" {
		t.Errorf("file %q, country %q", f, country)
	}
}

func TestModelsTellLicenceAndOrigin(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	models := decodeField[[]jsonObject](t, decodeOne[jsonObject](t, mustRun(t, "models", "list", "--json")), "models")
	if len(models) < 9 { // the starter pack has the fewest
		t.Errorf("%d models", len(models))
	}
	human := mustRun(t, "models", "list")
	for _, m := range models {
		m.assertFields(t, "model", "file", "sha256", "name", "task", "licence", "provenance", "limits")
		name, licence, from := decodeField[string](t, m, "name"), decodeField[jsonObject](t, m, "licence"), decodeField[map[string]string](t, m, "provenance")
		spdx := decodeField[string](t, licence, "spdx")
		if spdx == "" || from["package"] == "" || from["upstream"] == "" || from["training_data"] == "" {
			t.Errorf("%s: licence %s, provenance %v", name, licence, from)
		}
		for _, said := range []string{name, spdx, from["upstream"], from["training_data"]} {
			if !strings.Contains(human, said) {
				t.Errorf("%s: 'models list' lacks %q", name, said)
			}
		}
	}
	v := decodeOne[struct {
		Models []string
		OK     bool
	}](t, mustRun(t, "models", "verify", "--json"))
	if len(v.Models) != len(models) || !v.OK {
		t.Errorf("models verify: %+v", v)
	}
	texts := decodeOne[struct{ Licences string }](t, mustRun(t, "licences", "--json")).Licences
	if texts != mustRun(t, "licences") || !strings.Contains(texts, "MIT License") || !strings.Contains(texts, "Apache License") {
		t.Errorf("%d bytes of licences", len(texts))
	}
}

func TestSpecimens(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := t.TempDir()
	var files []string
	printed := map[string][]string{}
	for _, format := range []string{"td1", "td2", "td3", "mrva", "mrvb"} {
		file := filepath.Join(dir, format+".png")
		files = append(files, file)
		s := decodeOne[struct {
			File, Format string
			Lines        []string
		}](t, mustRun(t, "specimen", "--portrait", obama, "--out", file, "--format", format, "--seed", "5", "--json"))
		if s.File != file || strings.ToLower(strings.ReplaceAll(s.Format, "-", "")) != format {
			t.Errorf("specimen: %+v", s)
		}
		printed[file] = s.Lines
	}
	for _, d := range decodeAll[documentJSON](t, mustRun(t, append([]string{"document", "read", "--no-text", "--jsonl"}, files...)...)) {
		if d.MRZ == nil || !slices.Equal(d.MRZ.Lines, printed[d.File]) || !d.MRZ.Valid || d.Country != "UTO" {
			t.Errorf("%s: read %+v, printed %q", filepath.Base(d.File), d.MRZ, printed[d.File])
		}
	}
}

func TestSpecimenFollowsItsSeed(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	draw := func(seed, name string) []byte {
		file := filepath.Join(t.TempDir(), name)
		mustRun(t, "specimen", "--portrait", obama, "--out", file, "--seed", seed, "--camera")
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	once := draw("9", "a.jpg")
	if !bytes.Equal(once, draw("9", "b.jpeg")) || bytes.Equal(once, draw("10", "c.jpg")) {
		t.Error("seed 9 twice and seed 10 once: not two equal and one different")
	}
}
