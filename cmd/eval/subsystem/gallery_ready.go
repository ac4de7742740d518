package subsystem

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/specimen"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

// readyGoal and rebuildGoal are our goals for a million templates. A node decides nothing until its galleries
// are loaded.
const (
	readyRows   = 1_000_000
	readyGoal   = 5
	rebuildGoal = 45
)

func readyFigures(rows int) []figure.Figure {
	all := []figure.Figure{figure.Info("gallery_ready_s", "s", 2), figure.Info("gallery_rebuild_s", "s", 2), figure.Info("gallery_rebuild_cores", "cores", 2)}
	if rows == readyRows {
		all = []figure.Figure{figure.Goal("gallery_ready_s", "s", 2, "<=", readyGoal), figure.Goal("gallery_rebuild_s", "s", 2, "<=", rebuildGoal),
			figure.Goal("gallery_rebuild_cores", "cores", 2, ">=", 1.8)}
	}
	return append(all, figure.Info("gallery_snapshot_s", "s", 2), figure.Info("gallery_state_gb", "GB", 2))
}

// ready measures how long a node waits for its galleries: when rebuilt from the state's sealed templates, and
// when read from the encrypted snapshot and checked against the state.
func (s *galleryRun) ready(ctx context.Context, rows int) error {
	defer runtime.KeepAlive(appliance.Ballast()) // this and the next are as in a node
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(appliance.MaxProcs()))
	dir, err := s.TempDir()
	if err != nil {
		return err
	}
	b := &enrolledBank{dir: dir}
	if b.Bank, err = past.NewBank(ctx, dir, time.Now); err != nil {
		return err
	}
	defer b.close()
	people := specimen.NewTemplateGenerator(faceSeed, rig.Dimension)
	err = figure.Each(ctx, s.Progress, "templates", rows, runtime.NumCPU(), func(ctx context.Context, i int) error {
		return b.enrol(ctx, people.Template(uint64(i), 0))
	})
	if err := errors.Join(err, b.State.Commit()); err != nil {
		return err
	}
	info, err := os.Stat(filepath.Join(dir, "state.db"))
	if err != nil {
		return err
	}
	before := rig.CPUTime()
	rebuild, err := b.load(ctx, rows)
	cores := (rig.CPUTime() - before).Seconds() / rebuild.Seconds()
	if err != nil {
		return fmt.Errorf("from the templates: %w", err)
	}
	start := time.Now()
	b.manager.Close(ctx)
	save := time.Since(start)
	var reads []float64
	for range 3 {
		read, err := b.load(ctx, rows)
		if err != nil {
			return fmt.Errorf("from the snapshot: %w", err)
		}
		reads = append(reads, read.Seconds())
		b.manager.Drop()
	}
	t := figure.Table{Title: fmt.Sprintf("Loading %d templates at a start", rows), Head: []string{"from", "s"},
		Note: "The files were just written, and are read from the page cache as far as it has kept them. " +
			"The state is read along with the snapshot, to verify that they match."}
	t.Add(fmt.Sprintf("sealed templates, on %.1f cores", cores), fmt.Sprintf("%.2f", rebuild.Seconds()))
	t.Add("snapshot, median of 3", fmt.Sprintf("%.2f", figure.Median(reads)))
	t.Add("writing the snapshot", fmt.Sprintf("%.2f", save.Seconds()))
	s.Table(t)
	s.Measure("gallery_ready_s", figure.Median(reads))
	s.Measure("gallery_rebuild_s", rebuild.Seconds())
	s.Measure("gallery_rebuild_cores", cores)
	s.Measure("gallery_snapshot_s", save.Seconds())
	s.Measure("gallery_state_gb", float64(info.Size())/1e9)
	return nil
}

const benchModel = "bench"

// enrolledBank is a bank with its galleries.
type enrolledBank struct {
	*past.Bank
	dir     string
	manager *faces.Manager
}

func (b *enrolledBank) close() {
	if b.manager != nil {
		b.manager.Drop()
	}
	b.Close()
}

// enrol enrols the face of a new person. It uses the blocklist, where that is one command, just as a decision is.
func (b *enrolledBank) enrol(ctx context.Context, vector []float32) error {
	entry, subject, tenant, now := past.NewID(id.Block), past.NewID(id.Subject), b.Admin.Tenant, time.Now().UnixNano()
	u, wrapped, err := b.Key.NewSubject(subject)
	if err != nil {
		return err
	}
	sealed, err := u.Seal(faces.TemplatePlace(benchModel, entry), faces.EncodeVector(vector))
	if err != nil {
		return err
	}
	_, err = b.Acts.Propose(ctx, access.Caller{Tenant: tenant}, command.Type_BLOCK, &command.Block{
		Blocked:  &command.Blocked{Id: entry, Tenant: tenant, Subject: subject, CreatedNs: now},
		Subject:  &command.Subject{Id: subject, Tenant: tenant, Key: wrapped, CreatedNs: now},
		Template: &command.Template{Session: entry, Model: benchModel, Sealed: sealed},
	}, nil, &command.Event{Action: string(audit.BlocklistAdd), Result: string(audit.OK)})
	return err
}

// load loads the galleries from scratch, and returns how long that took.
func (b *enrolledBank) load(ctx context.Context, rows int) (time.Duration, error) {
	loaded := make(chan struct{}, 1)
	folder := filepath.Join(b.dir, "gallery")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return 0, err
	}
	b.manager = faces.NewManager(faces.ManagerConfig{State: b.State, Keys: b.Keys, Dir: folder, HasSpace: func(uint64) bool { return true },
		Spaces: func() ([]faces.Space, error) {
			return []faces.Space{{Model: benchModel, Dimension: rig.Dimension}}, nil
		},
		Log: slog.New(slog.DiscardHandler), Rand: rand.Reader, Fatal: func(error) {},
		Loaded: func() { loaded <- struct{}{} }})
	start := time.Now()
	b.manager.Load()
	for {
		select {
		case <-loaded:
			took := time.Since(start)
			if n, _ := b.manager.Size(); n != rows {
				return 0, fmt.Errorf("%d templates of %d", n, rows)
			}
			return took, nil
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(time.Second):
			if time.Since(start) > 10*time.Minute {
				_, why := b.manager.Ready()
				return 0, fmt.Errorf("not loaded in 10 minutes: %s", why)
			}
		}
	}
}
