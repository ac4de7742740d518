// Package pilot judges a bank's past onboardings as a node would have on their day, and reports how that agrees with
// the bank's own outcomes.
//
// It must never use the network or write outside its output folder. PageFile is passed on, so that must hold no name,
// reference, path or picture, and no group of fewer than minGroup people. PrivatePageFile is complete, and stays with the bank.
package pilot

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/workstation/evaluation"
	"gatehouse/engine"
	"gatehouse/store/disk"
)

// These are the files in the output folder.
const (
	PageFile        = "report.html"
	PrivatePageFile = "private-report.html"
	RowsFile        = "rows.csv"
	WorkFile        = "pilot.work"
)

// Config describes a pilot.
type Config struct {
	Input *Input
	// Read returns the picture that a row names.
	Read     func(path string) ([]byte, error)
	Engine   *engine.Engine
	Verifier *measurement.Verifier // its own rules and clock are not used
	Rules    *Rules
	Version  string // of the program
	Out      string // the output folder
	Now      func() time.Time
	// Progress is called after each row, never concurrently. left is 0 while it is unknown.
	Progress func(stage string, done, total int, left time.Duration)
}

// pilot is one run. It keeps a few hundred bytes of each row in memory, and the templates in the working file.
type pilot struct {
	Config
	rows []row
	// verifications and documentChecks divide the rows. They are never counted together, because a document check cannot see an impostor.
	verifications, documentChecks []*row
	journal                       *journal
	report                        Report
	matching                      *evaluation.Measurement // nil if there are too few people
}

// Run judges the rows that an interrupted run has not, writes the two pages and RowsFile, and deletes the working file.
func Run(ctx context.Context, c Config) (*Report, error) {
	if err := os.MkdirAll(c.Out, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the output folder: %w", err)
	}
	models := c.Engine.Pack()
	setup, err := json.Marshal([]any{c.Version, c.Rules.version, c.Rules.settings.SHA256, c.Rules.settings.signers(),
		c.Verifier.AcceptsSpecimens(), models.Manifest, models.Calibration})
	if err != nil {
		return nil, err
	}
	p := &pilot{Config: c, rows: c.Input.rows}
	p.divideByKind()
	if p.journal, err = openJournal(ctx, filepath.Join(c.Out, WorkFile), setup); err != nil {
		return nil, err
	}
	defer p.journal.close()
	for _, step := range []func(context.Context) error{p.judgeAll, p.findDuplicates, p.measureMatching} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	p.summarise()
	if p.report.Judged == 0 { // an empty report would only stand in the way of the next try
		first := &p.rows[0]
		return nil, fmt.Errorf("no row can be judged; row %d: %s", first.line, cmp.Or(first.detail, first.skipped))
	}
	if err := p.write(RowsFile, p.writeRows); err != nil {
		return nil, err
	}
	if err := p.write(PrivatePageFile, p.writePrivatePage); err != nil {
		return nil, err
	}
	if err := p.write(PageFile, p.writePage); err != nil {
		return nil, err
	}
	return &p.report, os.Remove(p.journal.file.Name())
}

// CheckOutput refuses a folder with the results of a finished pilot, which may have taken days.
func CheckOutput(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, WorkFile)); err == nil {
		return nil
	}
	for _, name := range []string{PageFile, PrivatePageFile, RowsFile} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return fmt.Errorf("the folder already holds %s; choose another with --out", name)
		}
	}
	return nil
}

// divideByKind counts a row without any picture as a verification, unless the file has no selfies at all.
func (p *pilot) divideByKind() {
	hasSelfies := slices.ContainsFunc(p.rows, func(r row) bool { return r.past.Selfie != "" })
	for i := range p.rows {
		if r := &p.rows[i]; r.past.Selfie != "" || (hasSelfies && r.past.Front == "") {
			p.verifications = append(p.verifications, r)
		} else {
			p.documentChecks = append(p.documentChecks, r)
		}
	}
}

func (p *pilot) write(name string, fill func(*bytes.Buffer) error) error {
	var b bytes.Buffer
	if err := fill(&b); err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(p.Out, name), b.Bytes(), 0o600)
}

// judgeAll keeps as many verifications running as a node does.
func (p *pilot) judgeAll(ctx context.Context) error {
	group, groupCtx := errgroup.WithContext(ctx)
	running := p.Engine.Workers() + 2
	group.SetLimit(running)
	var (
		mu             sync.Mutex
		done, measured int
		start          time.Time // of the first verification, so that resumed rows do not count towards the rate
	)
	for i := 0; i < len(p.rows) && groupCtx.Err() == nil; i++ {
		group.Go(func() error {
			r, begun := &p.rows[i], p.Now()
			resumed, err := p.judge(groupCtx, r)
			if err != nil {
				return fmt.Errorf("row %d: %w", r.line, err)
			}
			mu.Lock()
			defer mu.Unlock()
			done++
			if resumed {
				p.report.Resumed++
			} else if r.Outcome != "" {
				start = cmp.Or(start, begun)
				measured++
			}
			var left time.Duration
			if spent := p.Now().Sub(start); measured >= running && spent > 0 { // the first ones end together
				p.report.PerMinute = float64(measured) / spent.Minutes()
				left = spent / time.Duration(done-p.report.Resumed) * time.Duration(len(p.rows)-done)
			}
			p.Progress("rows", done, len(p.rows), left)
			return nil
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}
