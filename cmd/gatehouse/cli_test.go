package main_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
			f := decodeField[float64](t, s, "fmr")
			assert.Positive(t, f, "%s: decodeField", name)
			assert.LessOrEqual(t, f, 1.0, "%s: decodeField", name)
		}
	}
	if similarities != 2 {
		t.Errorf("%d similarities", similarities)
	}
	ms := decodeField[map[string]float64](t, o, "timings_ms")
	assert.Positive(t, ms["total"], "timings %v: decodeField[total]", ms)
	assert.Positive(t, ms["document"], "timings %v: decodeField[document]", ms)
	assert.Positive(t, ms["face"], "timings %v: decodeField[face]", ms)
	models := decodeField[[]struct{ Name, SHA256 string }](t, o, "models")
	assert.GreaterOrEqual(t, len(models), 9, "models %+v: length of models", models)
	assert.False(t, slices.ContainsFunc(models, func(m struct{ Name, SHA256 string }) bool { return m.Name == "" || len(m.SHA256) != 64 }),
		"models %+v: want no match in models", models)
}

// The MRZ is read from the back of an identity card.
func TestVerifyReadsTheBack(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	v := decodeOne[struct {
		Decision string
		Document documentJSON
	}](t, mustRun(t, "verify", "--document", savePicture(t, "front.png", blankDocument(t)), "--document-back", passport, "--selfie", obama2, "--json"))
	assert.Equal(t, "accepted", v.Decision, "Decision")
	require.NotNil(t, v.Document.MRZ, "Document.MRZ")
	assert.Equal(t, passportMRZ, v.Document.MRZ.Lines, "Document.MRZ.Lines")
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
		assert.Equal(t, "rejected", v.Decision, "%q: Decision", args)
		require.NotEmpty(t, v.Reasons, "%q: Reasons", args)
		assert.Equal(t, "rejected", v.Reasons[0].Outcome, "%q: Reasons[0].Outcome", args)
		assert.NotEmpty(t, v.Reasons[0].Text, "%q: Reasons[0].Text", args)
	}
}

func TestFacePrintsTheContract(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	r := inspect(t, obama)
	require.Equal(t, obama, r.File, "face inspect: File")
	require.Equal(t, 910, r.Width, "face inspect: Width")
	require.Equal(t, 1137, r.Height, "face inspect: Height")
	require.Len(t, r.Faces, 1, "face inspect: Faces")
	f := r.Faces[0]
	assert.Positive(t, f.Box[2], "face inspect: Box[2]")
	assert.Positive(t, f.Box[3], "face inspect: Box[3]")
	assert.Greater(t, f.Score, 0.7, "face inspect: Score")
	assert.LessOrEqual(t, f.Score, 1.0, "face inspect: Score")
	assert.Len(t, f.Quality, 11, "face inspect: Quality")
	for _, p := range f.Landmarks {
		assert.GreaterOrEqual(t, p[0], f.Box[0], "result[0]")
		assert.GreaterOrEqual(t, p[1], f.Box[1], "result[1]")
		assert.LessOrEqual(t, p[0], f.Box[0]+f.Box[2], "result[0]")
		assert.LessOrEqual(t, p[1], f.Box[1]+f.Box[3], "result[1]")
	}
	for name, q := range f.Quality {
		require.NotNil(t, q.Value, "quality %s: Value", name)
		assert.NotEmpty(t, q.Unit, "quality %s: Unit", name)
		assert.NotNil(t, q.Passed, "quality %s: Passed", name)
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
	assert.Len(t, vector, 320, "vector")
	assert.InDelta(t, 1, length, 1e-3, "length")

	for file, match := range map[string]bool{obama2: true, biden: false} {
		says := map[bool]string{true: ": match\nFMR", false: ": not the same person"}[match]
		if human := mustRun(t, "face", "compare", obama, file); !strings.Contains(human, says) {
			t.Errorf("face compare with %s: %q", file, human)
		}
		c := decodeOne[jsonObject](t, mustRun(t, "face", "compare", obama, file, "--json"))
		c.assertFields(t, "face compare", "similarity", "fmr", "match", "threshold", "model")
		s, limit := decodeField[float64](t, c, "similarity"), decodeField[float64](t, c, "threshold")
		assert.Equal(t, match, decodeField[bool](t, c, "match"), "face compare with %s: decodeField: %s", file, c)
		assert.Equal(t, match, s >= limit, "face compare with %s: decodeField >= limit", file)
		assert.Equal(t, string(e["model"]), string(c["model"]), "face compare with %s: decodeOne[model]", file)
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
	c := decodeField[map[string]bool](t, mrz, "checks")
	require.Len(t, c, 5, "checks %v: decodeField", c)
	assert.True(t, c["number"], "checks %v: decodeField[number]", c)
	assert.True(t, c["birth"], "checks %v: decodeField[birth]", c)
	assert.True(t, c["expiry"], "checks %v: decodeField[expiry]", c)
	assert.True(t, c["composite"], "checks %v: decodeField[composite]", c)
	for _, text := range decodeField[[]jsonObject](t, o, "text") {
		text.assertFields(t, "text", "text", "score", "box")
	}
	f, country := decodeField[string](t, o, "file"), decodeField[string](t, o, "country")
	assert.Equal(t, passport, f, "decodeField")
	assert.Equal(t, "UTO", country, "country")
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
		assert.NotEmpty(t, spdx, "%s: spdx: %s", name, licence)
		assert.NotEmpty(t, from["package"], "%s: from[package]", name)
		assert.NotEmpty(t, from["upstream"], "%s: from[upstream]", name)
		assert.NotEmpty(t, from["training_data"], "%s: from[training_data]", name)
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
	assert.Len(t, v.Models, len(models)+2, "models verify: those of the pack, the first reader and the shrunk recogniser")
	assert.True(t, v.OK, "models verify: OK")
	texts := decodeOne[struct{ Licences string }](t, mustRun(t, "licences", "--json")).Licences
	assert.Equal(t, mustRun(t, "licences"), texts, "%d bytes of licences: texts", len(texts))
	assert.Contains(t, texts, "MIT License", "%d bytes of licences", len(texts))
	assert.Contains(t, texts, "Apache License", "%d bytes of licences", len(texts))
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
		assert.Equal(t, file, s.File, "specimen: File")
		assert.Equal(t, format, strings.ToLower(strings.ReplaceAll(s.Format, "-", "")), "specimen: Format")
		printed[file] = s.Lines
	}
	for _, d := range decodeAll[documentJSON](t, mustRun(t, append([]string{"document", "read", "--no-text", "--jsonl"}, files...)...)) {
		require.NotNil(t, d.MRZ, "MRZ")
		assert.Equal(t, printed[d.File], d.MRZ.Lines, "MRZ.Lines")
		assert.True(t, d.MRZ.Valid, "MRZ.Valid")
		assert.Equal(t, "UTO", d.Country, "Country")
	}
}

func TestSpecimenFollowsItsSeed(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	draw := func(seed, name string) []byte {
		file := filepath.Join(t.TempDir(), name)
		mustRun(t, "specimen", "--portrait", obama, "--out", file, "--seed", seed, "--camera")
		b, err := os.ReadFile(file)
		require.NoError(t, err)
		return b
	}
	once := draw("9", "a.jpg")
	assert.Equal(t, draw("9", "b.jpeg"), once, "seed 9 twice and seed 10 once: not two equal and one different: once")
	assert.NotEqual(t, draw("10", "c.jpg"), once, "seed 9 twice and seed 10 once: not two equal and one different: once")
}
