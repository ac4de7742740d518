package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/pack"
)

const livenessWeights = "better weights"

// livenessSite is a site whose lock also pins a liveness model, served from the loopback interface.
type livenessSite struct {
	*site
	requests atomic.Int32
}

func newLivenessSite(t *testing.T, answer http.HandlerFunc) *livenessSite {
	s := &livenessSite{site: newSite(t)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		answer(w, r)
	}))
	t.Cleanup(server.Close)
	t.Setenv("MODELS", "")
	t.Setenv("MODELS_URL", "")
	s.lock.Artefacts[0].Files[0].Replaces = "makers"
	s.lock.Published = []published{{
		Package: "makers", Version: "1", makers: makers{URL: server.URL + "/models", Folder: "live"}, Fallback: "starter.json",
		Files: []lockedFile{{Path: "live.pth", Bytes: int64(len(livenessWeights)), SHA256: sha([]byte(livenessWeights)),
			Licence: "MIT", Becomes: []string{"default.pack/live.bin"}}},
	}}
	model := func(file string) string {
		return fmt.Sprintf(`{"name": "live", "file": %q, "task": "face-liveness", "outputs": ["y"],
			"input": {"name": "x", "layout": "nchw", "colour": "grey", "mean": [0], "std": [1]},
			"licence": {"file": "licence.txt", "spdx": "MIT"}, "provenance": {"upstream": "test", "training_data": "none"}}`, file)
	}
	s.write("pack.json", `{"format": 1, "id": "default", "version": "1", "models": [`+model("live.bin")+`], "calibration": {"file": "calibration.json"}}`)
	s.write("starter.json", `{"description": "building 'starter'", "id": "starter", "model": `+model("model.bin")+`,
		"liveness": {"threshold_live": 0.5, "threshold_attack": 0.3}}`)
	s.write("calibration.json", `{"liveness": {"threshold_live": 0.7, "threshold_attack": 0.3}, "match": {"embedding_id": "e", "data_set": "d",
		"safety_factor": 1, "fmr": [{"score": 0.1, "rate": 0.1}, {"score": 0.2, "rate": 0.01}]}}`)
	return s
}

// build runs the program and opens the pack that it wrote.
func (s *livenessSite) build(args ...string) *pack.Pack {
	s.t.Helper()
	if err := s.run(args...); err != nil {
		s.t.Fatal(err)
	}
	p, err := pack.OpenPath(filepath.Join(s.root, "out", packFile))
	if err != nil {
		s.t.Fatal(err)
	}
	return p
}

func TestPackFollowsTheModelsFolder(t *testing.T) {
	s := newLivenessSite(t, http.NotFound)
	s.write("models/live/live.pth", livenessWeights)
	s.write("flat/live.pth", livenessWeights)

	full := s.build("--models", filepath.Join(s.root, "models"))
	if full.IsStarter() || string(full.Bytes(&full.Models[0])) != livenessWeights || s.requests.Load() != 0 {
		t.Errorf("with the folder: pack %s after %d requests", full.ID, s.requests.Load())
	}
	if err := s.run("--check"); err == nil || s.requests.Load() != 0 {
		t.Errorf("--check without the folder: %v after %d requests", err, s.requests.Load())
	}

	starter := s.build()
	if !starter.IsStarter() || len(starter.Models) != 1 || string(starter.Bytes(&starter.Models[0])) != "weights" || s.requests.Load() != 1 {
		t.Errorf("without the folder: pack %s with %d models after %d requests", starter.ID, len(starter.Models), s.requests.Load())
	}
	if starter.Calibration.Liveness.Live != 0.5 || !reflect.DeepEqual(starter.Calibration.Match, full.Calibration.Match) {
		t.Errorf("the starter pack has the calibration %+v", starter.Calibration)
	}

	t.Setenv("MODELS", filepath.Join(s.root, "flat"))
	if again := s.build(); !reflect.DeepEqual(again.Manifest, full.Manifest) {
		t.Errorf("with the folder again: %+v", again.Manifest)
	}
}

func TestChangedModelStopsTheBuild(t *testing.T) {
	s := newLivenessSite(t, http.NotFound)
	s.write("models/live.pth", strings.ToUpper(livenessWeights))
	err := s.run("--models", filepath.Join(s.root, "models"))
	if !errors.Is(err, errChanged) || !strings.Contains(err.Error(), "live.pth") {
		t.Errorf("got %v, want the name of the changed file", err)
	}
}

func TestModelsAreDownloadedOnce(t *testing.T) {
	s := newLivenessSite(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/models/live.pth" {
			io.WriteString(w, livenessWeights)
		}
	})
	if p := s.build("--models-url", noDownload); !p.IsStarter() || s.requests.Load() != 0 {
		t.Errorf("with the download off: pack %s after %d requests", p.ID, s.requests.Load())
	}
	for range 2 {
		if p := s.build(); p.IsStarter() || s.requests.Load() != 1 {
			t.Errorf("pack %s after %d requests", p.ID, s.requests.Load())
		}
	}
}

func TestFailedDownloadIsExplained(t *testing.T) {
	for want, makers := range map[string]http.HandlerFunc{
		"HTTP status 404":         http.NotFound,
		"live.pth does not match": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, livenessWeights+"\n") },
		"EOF":                     func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		s := newLivenessSite(t, makers)
		assert.Empty(t, describeSubstitutes(s.lock.substitutes), "the note without substitutes")
		require.NoError(t, s.lock.resolvePublished(t.Context(), modelSource{cache: cache{t.TempDir(), t.Logf}}, s.root))

		note := describeSubstitutes(s.lock.substitutes)
		assert.Contains(t, note, "'starter'", "what the build has taken")
		assert.Contains(t, note, s.lock.Published[0].URL+"/live.pth\n", "what to download")
		assert.Contains(t, note, want, "the cause")
	}
}

func TestModelWithoutFallbackIsNeeded(t *testing.T) {
	s := newLivenessSite(t, http.NotFound)
	s.lock.Published[0].Fallback = ""
	if err := s.run(); !errors.Is(err, errUnavailable) || !strings.Contains(err.Error(), "/models/live.pth into the folder live of MODELS") {
		t.Errorf("got %v", err)
	}
}
