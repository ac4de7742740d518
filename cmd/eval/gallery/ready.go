package gallery

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// readyGoal and rebuildGoal are our goals for a million templates. A node decides nothing until its galleries
// are loaded.
const (
	readyRows   = 1_000_000
	readyGoal   = 5
	rebuildGoal = 45
)

func readyFigures(rows int) []figure.Figure {
	all := []figure.Figure{figure.Info("gallery_ready_s", "s", 2), figure.Info("gallery_rebuild_s", "s", 2)}
	if rows == readyRows {
		all = []figure.Figure{figure.Goal("gallery_ready_s", "s", 2, "<=", readyGoal), figure.Goal("gallery_rebuild_s", "s", 2, "<=", rebuildGoal)}
	}
	return append(all, figure.Info("gallery_snapshot_s", "s", 2), figure.Info("gallery_state_gb", "GB", 2))
}

// ready measures how long a node waits for its galleries: when rebuilt from the state's sealed templates, and
// when read from the encrypted snapshot and checked against the state.
func (s *comparison) ready(ctx context.Context, rows int) error {
	defer runtime.KeepAlive(appliance.Ballast()) // as in a node
	s.Declare(readyFigures(rows)...)
	dir, err := os.MkdirTemp(s.dir, "ready")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b, err := newBank(dir)
	if err != nil {
		return err
	}
	defer b.close()
	if err := b.fill(ctx, s.Progress, rows); err != nil {
		return err
	}
	info, err := os.Stat(filepath.Join(dir, "state.db"))
	if err != nil {
		return err
	}
	rebuild, err := b.load(ctx, rows)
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
		Note: "The files are in the page cache. The state is read along with the snapshot, to verify that they match."}
	t.Add("sealed templates", fmt.Sprintf("%.2f", rebuild.Seconds()))
	t.Add("snapshot, median of 3", fmt.Sprintf("%.2f", figure.Median(reads)))
	t.Add("writing the snapshot", fmt.Sprintf("%.2f", save.Seconds()))
	s.Table(t)
	s.Measure("gallery_ready_s", figure.Median(reads))
	s.Measure("gallery_rebuild_s", rebuild.Seconds())
	s.Measure("gallery_snapshot_s", save.Seconds())
	s.Measure("gallery_state_gb", float64(info.Size())/1e9)
	return nil
}

// bank is a state with keys and one tenant.
type bank struct {
	dir     string
	keys    *keys.Store
	state   *state.State
	tenant  string
	key     *keys.Tenant
	index   uint64
	manager *faces.Manager
}

func newBank(dir string) (b *bank, err error) {
	now := time.Now()
	cluster := id.New(id.Cluster, now, rand.Reader)
	b = &bank{dir: dir, tenant: id.New(id.Tenant, now, rand.Reader)}
	if b.keys, err = keys.Create(dir, cluster, rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(dir, "seal.key"))
		return err
	}); err != nil {
		return nil, err
	}
	if b.state, err = state.Open(filepath.Join(dir, "state.db"), true); err != nil {
		return nil, err
	}
	wrapped, err := b.keys.NewTenant(b.tenant)
	if err != nil {
		return nil, err
	}
	if b.key, err = b.keys.Tenant(b.tenant, wrapped); err != nil {
		return nil, err
	}
	code := sha256.Sum256([]byte("code"))
	for _, c := range []struct {
		t       command.Type
		payload proto.Message
		action  string
	}{
		{command.Type_FOUND, &command.Found{Cluster: cluster, Node: "nod_bench", SetupCode: code[:]}, "cluster.found"},
		{command.Type_SETUP, &command.Setup{SetupCode: code[:], Tenant: &command.Tenant{Id: b.tenant, Name: "Bench", Key: wrapped, CreatedNs: now.UnixNano()},
			Admin: &command.Client{Id: id.New(id.Client, now, rand.Reader), Tenant: b.tenant, Name: "bench",
				Roles: []string{state.PlatformAdmin}, Key: code[:], CreatedNs: now.UnixNano()}}, "setup.complete"},
	} {
		e, err := b.entry(c.t, "", c.payload, c.action)
		if err != nil {
			return nil, err
		}
		if err := b.apply(e); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func (b *bank) close() {
	if b.manager != nil {
		b.manager.Drop()
	}
	b.state.Close()
	b.keys.Seal()
}

// entry returns the log entry for a command. Its index is assigned when it is applied.
func (b *bank) entry(t command.Type, tenant string, payload proto.Message, action string) (state.Entry, error) {
	c, err := command.New(t, payload)
	if err != nil {
		return state.Entry{}, err
	}
	now := time.Now()
	c.Id, c.Tenant, c.ProposedAtNs, c.Proposer = id.New(id.Command, now, rand.Reader), tenant, now.UnixNano(), "nod_bench"
	c.Actor = &command.Actor{Type: "node", Id: "nod_bench"}
	c.Events = []*command.Event{{Id: id.New(id.Event, now, rand.Reader), Action: action, Result: "ok"}}
	data, err := command.Encode(c)
	return state.Entry{Term: 1, Data: data}, err
}

func (b *bank) apply(entries ...state.Entry) error {
	for i := range entries {
		b.index++
		entries[i].Index = b.index
	}
	answers, err := b.state.Apply(entries)
	if err != nil {
		return err
	}
	for _, a := range answers {
		if a.Refusal != "" {
			return fmt.Errorf("refused: %s", a.Refusal)
		}
	}
	return nil
}

// fill enrols rows faces, each of a different person. It uses one blocklist command per face, just as a
// decision is one command.
func (b *bank) fill(ctx context.Context, progress io.Writer, rows int) error {
	faces := specimen.NewTemplateGenerator(7, perception.Dimension)
	const step = 2000
	for done := 0; done < rows; done += step {
		if err := ctx.Err(); err != nil {
			return err
		}
		entries := make([]state.Entry, min(step, rows-done))
		errs := make([]error, len(entries))
		var group sync.WaitGroup
		for w := range runtime.NumCPU() {
			group.Go(func() {
				for i := w; i < len(entries); i += runtime.NumCPU() {
					entries[i], errs[i] = b.enrolment(faces.Template(uint64(done+i), 0))
				}
			})
		}
		group.Wait()
		for _, err := range errs {
			if err != nil {
				return err
			}
		}
		if err := b.apply(entries...); err != nil {
			return err
		}
		fmt.Fprintf(progress, "\r%d of %d templates in the state", done+len(entries), rows)
	}
	fmt.Fprintln(progress)
	return b.state.Commit()
}

func (b *bank) enrolment(vector []float32) (state.Entry, error) {
	now := time.Now()
	entry, subject := id.New(id.Block, now, rand.Reader), id.New(id.Subject, now, rand.Reader)
	u, wrapped, err := b.key.NewSubject(subject)
	if err != nil {
		return state.Entry{}, err
	}
	sealed, err := u.Seal(faces.TemplatePlace(benchModel, entry), faces.EncodeVector(vector))
	if err != nil {
		return state.Entry{}, err
	}
	return b.entry(command.Type_BLOCK, b.tenant, &command.Block{
		Blocked:  &command.Blocked{Id: entry, Tenant: b.tenant, Subject: subject, CreatedNs: now.UnixNano()},
		Subject:  &command.Subject{Id: subject, Tenant: b.tenant, Key: wrapped, CreatedNs: now.UnixNano()},
		Template: &command.Template{Session: entry, Model: benchModel, Sealed: sealed},
	}, "blocklist.add")
}

const benchModel = "bench"

// load loads the galleries from scratch, and returns how long that took.
func (b *bank) load(ctx context.Context, rows int) (time.Duration, error) {
	loaded := make(chan struct{}, 1)
	folder := filepath.Join(b.dir, "gallery")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return 0, err
	}
	b.manager = faces.NewManager(faces.ManagerConfig{State: b.state, Keys: b.keys, Dir: folder, HasSpace: func(uint64) bool { return true },
		Spaces: func() ([]faces.Space, error) {
			return []faces.Space{{Model: benchModel, Dimension: perception.Dimension}}, nil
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
