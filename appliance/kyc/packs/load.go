package packs

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/disk"
)

// maxDeaths is how often in a row the process may end while it loads a pack, before it leaves the pack alone for
// maxRetryWait. One death can be a power cut.
const maxDeaths = 2

// loadRecord is what a node remembers about an imported pack. Without one, it has never tried the pack.
type loadRecord struct {
	// Unfinished counts the loads that were begun since the last one that ended.
	Unfinished int       `json:"unfinished"`
	Begun      time.Time `json:"begun"`
}

func (r *Registry) recordPath(ref *command.ModelPack) string {
	return filepath.Join(r.Dir, hex.EncodeToString(ref.GetSha256())+".json")
}

func (r *Registry) readRecord(ref *command.ModelPack) (record loadRecord, known bool) {
	b, err := os.ReadFile(r.recordPath(ref))
	known = err == nil && json.Unmarshal(b, &record) == nil
	return record, known
}

func (r *Registry) writeRecord(ref *command.ModelPack, record loadRecord) error {
	b, err := json.Marshal(record)
	if err != nil {
		return err
	}
	if err := disk.MkdirAll(r.Dir); err != nil {
		return err
	}
	return disk.WriteFile(r.recordPath(ref), b, 0o600)
}

// forgetLoads deletes the records of retired packs, and whatever a crash has left next to them.
func (r *Registry) forgetLoads(row *command.Models) {
	files, _ := os.ReadDir(r.Dir) // the folder exists only after the first import
	for _, f := range files {
		if path := filepath.Join(r.Dir, f.Name()); path != r.recordPath(row.Active) && path != r.recordPath(row.Other) {
			_ = os.Remove(path) // tried again in the next round
		}
	}
}

// loadImported fetches, checks and loads a pack that was imported as a file. The pack runs in this process only
// after it has run in a child process on this node, whose memory and CPU may differ from the importer's.
func (r *Registry) loadImported(ctx context.Context, ref *command.ModelPack) (*engine.Engine, error) {
	if err := r.fetchFile(ctx, ref); err != nil {
		return nil, err
	}
	record, known := r.readRecord(ref)
	if resume := record.Begun.Add(maxRetryWait); record.Unfinished >= maxDeaths && time.Now().Before(resume) {
		return nil, fmt.Errorf("the process ended %d times while it loaded the pack, perhaps for lack of memory; the next attempt is at %s",
			record.Unfinished, resume.UTC().Format(time.RFC3339))
	}
	r.mu.Lock()
	known = known || r.tried == packKey(ref)
	r.mu.Unlock()
	if err := r.writeRecord(ref, loadRecord{record.Unfinished + 1, time.Now()}); err != nil {
		return nil, err
	}
	e, err := r.openImported(ctx, ref, !known || record.Unfinished > 0)
	if err != nil {
		_ = os.Remove(r.recordPath(ref)) // if it stays, the next attempt also begins with a trial
		return nil, err
	}
	if err := r.writeRecord(ref, loadRecord{}); err != nil {
		r.Log.Warn("the load of a model pack could not be recorded", "pack", ref.Name, "error", err)
	}
	return e, nil
}

func (r *Registry) openImported(ctx context.Context, ref *command.ModelPack, needsTrial bool) (*engine.Engine, error) {
	if needsTrial {
		if _, err := r.runTrial(ctx, int64(ref.Size), func(w io.Writer) error { return r.copyFile(ctx, w, ref) }); err != nil {
			return nil, err
		}
	}
	file := bytes.NewBuffer(make([]byte, 0, ref.Size))
	if err := r.copyFile(ctx, file, ref); err != nil {
		return nil, err
	}
	p, err := pack.Open(file.Bytes())
	if err != nil {
		return nil, err
	}
	return r.warm(p)
}
