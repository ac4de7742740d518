package packs_test

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/cluster/replica"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnxwriter"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// configure returns a registry's configuration for a cluster that names no pack, as after an upgrade.
func configure(t *testing.T) (*kyctest.Cluster, packs.Config) {
	t.Helper()
	c := kyctest.New(t)
	return c, packs.Config{State: c.Store.State, Engine: enginetest.Cached(t), Builtin: enginetest.Packs(t),
		Dir: filepath.Join(c.Dir, "models"), Blobs: c.Store.Blobs, Copies: c.Store.Copies.(*replica.Replica), Assets: enginetest.ReadAsset,
		HasSpace: func(uint64) bool { return true },
		Memory:   func() uint64 { return 1 << 30 }, Faces: func() int { return 0 }, OnChange: func(context.Context, []*packs.Pack) {}, Log: c.Store.Log}
}

// start starts a registry as a node does.
func start(t *testing.T, c packs.Config) (_ *packs.Registry, stop func()) {
	t.Helper()
	r := packs.NewRegistry(c)
	if err := r.LoadPresent(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return r, stop
}

func current(t *testing.T, r *packs.Registry) *packs.Set {
	t.Helper()
	set, err := r.Current()
	require.NoError(t, err)
	return set
}

func storedFiles(c *kyctest.Cluster) []string {
	blobs, _ := filepath.Glob(filepath.Join(c.Dir, "blobs/*/*/*"))
	others, _ := filepath.Glob(filepath.Join(c.Dir, "models/*"))
	return append(blobs, others...)
}

func wantProblem(t *testing.T, err error, kind problem.Kind, text string) {
	t.Helper()
	if p := (*problem.Problem)(nil); !errors.As(err, &p) || p.Kind != kind || !strings.Contains(p.Detail+"; "+p.Advice(), text) {
		t.Errorf("%v, want %s with %q", err, kind, text)
	}
}

func TestFaultyPacksAreRefused(t *testing.T) {
	testtier.Full(t)
	c, config := configure(t)
	r := packs.NewRegistry(config)
	multiply := func(factor, offset float32) func(*enginetest.BankPack) {
		return func(p *enginetest.BankPack) {
			p.SetRecogniser(t, func(g *onnxwriter.Graph) {
				g.AddFloats("factor", []int64{1}, []float32{factor})
				g.AddFloats("offset", []int64{1}, []float32{offset})
				g.AddNode("Mul", []string{"means", "factor"}, []string{"scaled"})
				g.AddNode("Add", []string{"scaled", "offset"}, []string{"template"})
			})
		}
	}
	for cause, change := range map[string]func(*enginetest.BankPack){
		"does not match its recorded SHA-256": func(p *enginetest.BankPack) { p.Files["means.onnx"][9]++ },
		"has no licence":                      func(p *enginetest.BankPack) { p.Recogniser.Licence.SPDX = "" },
		"'gatehouse models eval', and import": func(p *enginetest.BankPack) { p.Manifest.Calibration = pack.File{} },
		"the manifest declares 128":           func(p *enginetest.BankPack) { p.Recogniser.Dimensions = 128 },
		"a gallery accepts at most 1024":      func(p *enginetest.BankPack) { p.Recogniser.Dimensions = 2048 },
		"means: the model cannot be used":     func(p *enginetest.BankPack) { p.Recogniser.File = p.SetFile("means.onnx", []byte("<html>")) },
		"not a number":                        multiply(float32(math.NaN()), 0),
		"the same template":                   multiply(0, 1),
		"must be stored, not compressed": func(p *enginetest.BankPack) {
			p.Method, p.Files = zip.Deflate, map[string][]byte{}
		},
		"model for " + string(pack.TextDetect) + " is missing": func(p *enginetest.BankPack) {
			p.Models = slices.DeleteFunc(p.Models, func(m pack.Model) bool { return m.Task == pack.TextDetect })
		},
		"has other recognisers": func(p *enginetest.BankPack) {
			p.Calibration.Match.EmbeddingID = config.Builtin[len(config.Builtin)-1].Calibration.Match.EmbeddingID
		},
		"more than the 1024 MiB that are available": func(p *enginetest.BankPack) {
			p.SetRecogniser(t, func(g *onnxwriter.Graph) {
				g.AddInts("shape", []int64{2}, []int64{1 << 22, 192}) // 3 GiB
				g.AddNode("Expand", []string{"means", "shape"}, []string{"many"})
				g.AddNode("ReduceMean", []string{"many"}, []string{"template"}, onnxwriter.Attr{Name: "axes", Value: []int64{0}})
			})
		},
	} {
		t.Run(cause, func(t *testing.T) {
			p := enginetest.NewBankPack(t)
			change(p)
			_, err := r.Store(t.Context(), bytes.NewReader(p.File(t)), -1, nil)
			wantProblem(t, err, problem.NotAPack, cause)
		})
	}
	if left := storedFiles(c); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestFaultyUploadsAreRefused(t *testing.T) {
	testtier.Full(t)
	c, config := configure(t)
	file := enginetest.NewBankPack(t).File(t)
	store := func(config packs.Config, body io.Reader, size int64, sum []byte) error {
		_, err := packs.NewRegistry(config).Store(t.Context(), body, size, sum)
		return err
	}
	unread := iotest.ErrReader(errors.New("the body must not be read"))
	wantProblem(t, store(config, strings.NewReader(""), 0, nil), problem.NotAPack, "not a model pack")
	wantProblem(t, store(config, bytes.NewReader(file[:len(file)/2]), -1, nil), problem.NotAPack, "send the complete file")
	wantProblem(t, store(config, bytes.NewReader(file[:99]), 100, nil), problem.Malformed, "interrupted after 99 bytes")
	wantProblem(t, store(config, io.MultiReader(bytes.NewReader(file[:99]), unread), -1, nil), problem.Malformed, "interrupted after 99 bytes")
	wantProblem(t, store(config, bytes.NewReader(file), -1, make([]byte, 32)), problem.DigestMismatch, "SHA-256")
	wantProblem(t, store(config, unread, packs.MaxPackSize+1, nil), problem.TooLarge, "at most 4 GiB")
	wantProblem(t, store(config, unread, 600<<20, nil), problem.NotAPack, "need 1200 MiB, and 1024 MiB are available")
	config.Faces = func() int { return 5_000_000 }
	wantProblem(t, store(config, bytes.NewReader(file), -1, nil), problem.NotAPack, "a second gallery of 5000000 faces")
	config.HasSpace = func(uint64) bool { return false }
	wantProblem(t, store(config, unread, 1<<20, nil), problem.DiskFull, "disk")
	if left := storedFiles(c); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestUpgradedClusterKeepsItsPack(t *testing.T) {
	testtier.Full(t)
	c, config := configure(t)
	r, _ := start(t, config)
	earlier := config.Builtin[len(config.Builtin)-1]
	set := current(t, r)
	require.Same(t, earlier, set.Active.Pack(), "Pack")
	require.Equal(t, "gatehouse-default-1", set.Row.Active.Name, "set.Row.Active.Name")
	require.Len(t, r.Loaded(), 1, "Loaded")
	_, err := r.Builtin(t.Context(), "gatehouse-default-1")
	wantProblem(t, err, problem.Exists, "already active")
	_, err = r.Builtin(t.Context(), "default")
	wantProblem(t, err, problem.NotFound, "gatehouse-default-1")

	if config.Own, err = pack.Open(enginetest.NewBankPack(t).File(t)); err != nil {
		t.Fatal(err)
	}
	own, _ := start(t, config)
	if current(t, own).Active.Pack() != config.Own || own.Status().Warning != "" {
		t.Errorf("--models is not used: %+v", own.Status())
	}

	// Once the state names the packs, --models no longer chooses, and a next pack that is absent harms nothing.
	absent := &command.ModelPack{Name: "later", Model: "later/1", Dimension: 8}
	c.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: absent, Active: current(t, r).Row.Active})
	own.Wake()
	testwait.For(t, "the absent pack is reported", func() bool { return strings.Contains(own.Status().Other.Detail, "start it with --models") })
	set = current(t, own)
	assert.Same(t, earlier, set.Active.Pack(), "Pack")
	assert.Nil(t, set.Other, "set.Other")
	assert.Contains(t, own.Status().Warning, "--models is ignored")
}

func TestImportedPack(t *testing.T) {
	testtier.Full(t)
	c, config := configure(t)
	r, stop := start(t, config)
	file := enginetest.NewBankPack(t).File(t)
	ref, err := r.Store(t.Context(), bytes.NewReader(file), int64(len(file)), nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: ref, Active: current(t, r).Row.Active})
	r.Wake()
	testwait.Until(t, func() bool { return r.Status().Has(ref) }, func() string { return fmt.Sprint(r.Status()) })
	set := current(t, r)
	assert.Same(t, current(t, r), set, "set")
	assert.Equal(t, 192, set.Other.Faces.Dimension(), "Dimension")
	assert.Equal(t, "bank-1", ref.Name, "ref.Name")
	again, err := r.Store(t.Context(), bytes.NewReader(file), -1, nil)
	if r.Discard(again); err != nil || !slices.Equal(again.Blobs, ref.Blobs) {
		t.Errorf("a repeated import: %v, %v", again, err)
	}
	stop()
	if r, stop = start(t, config); current(t, r).Other == nil {
		t.Errorf("after a restart: %+v", r.Status())
	}
	stop()

	record := filepath.Join(config.Dir, fmt.Sprintf("%x.json", ref.Sha256))
	if err := os.WriteFile(record, fmt.Appendf(nil, `{"unfinished":2,"begun":%q}`, time.Now().Format(time.RFC3339)), 0o600); err != nil {
		t.Fatal(err)
	}
	r, _ = start(t, config)
	testwait.For(t, "a pack that killed the node is left alone", func() bool { return strings.Contains(r.Status().Other.Detail, "ended 2 times") })
	ready, why := r.Ready()
	assert.True(t, ready, "ready: %v", why)

	c.Do(command.Type_CHANGE_MODELS, "", &command.ChangeModels{Step: state.StepRetire, Pack: set.Row.Other.Name, Revision: set.Row.Revision})
	r.Wake()
	testwait.For(t, "the record of the retired pack is deleted", func() bool { _, err := os.Stat(record); return err != nil })
}

func TestRetirementDuringALoadIsNoError(t *testing.T) {
	testtier.Full(t)
	c, config := configure(t)
	importer, stop := start(t, config)
	file := enginetest.NewBankPack(t).File(t)
	ref, err := importer.Store(t.Context(), bytes.NewReader(file), int64(len(file)), nil)
	if err != nil {
		t.Fatal(err)
	}
	active := current(t, importer).Row.Active
	stop()
	c.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: ref, Active: active})

	var log bytes.Buffer
	loading, retired, done := make(chan struct{}), make(chan struct{}), make(chan struct{})
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	config.Memory = sync.OnceValue(func() uint64 { close(loading); <-retired; return 1 << 30 })
	finish := sync.OnceFunc(func() { close(done) })
	config.OnChange = func(context.Context, []*packs.Pack) {
		select {
		case <-retired: // the first report after the load
			finish()
		default:
		}
	}
	r, stop := start(t, config)
	<-loading
	row := current(t, r).Row
	c.Do(command.Type_CHANGE_MODELS, "", &command.ChangeModels{Step: state.StepRetire, Pack: row.Other.Name, Revision: row.Revision})
	r.Discard(ref)
	close(retired)
	r.Wake()
	<-done
	stop()
	assert.NotContains(t, log.String(), "ERROR")
}

func TestLogSaysWhetherAPackIsStarter(t *testing.T) {
	_, config := configure(t)
	var log bytes.Buffer
	config.Log = slog.New(slog.NewTextHandler(&log, nil))

	_, stop := start(t, config)
	stop()
	assert.Contains(t, log.String(), fmt.Sprintf("starter=%t", config.Engine.Pack().IsStarter()), "log")
}
