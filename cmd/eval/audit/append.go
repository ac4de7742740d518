package audit

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/store/audit/segment"
)

func (s *measurement) appendFigures() []figure.Figure {
	all := []figure.Figure{
		figure.Info("audit_append_us", "us", 1), figure.Goal("audit_append_flat", "ratio", 2, "<=", 1.5),
		figure.Info("audit_append_growth", "ratio", 2), figure.Goal("audit_append_flat_sealing", "ratio", 2, "<=", 1.5),
		figure.Info("audit_seal_us", "us", 1), figure.Info("audit_seal_held_ms", "ms", 0),
		figure.Info("audit_leaf_bytes", "bytes", 0), figure.Info("audit_leaf_compressed_bytes", "bytes", 1), figure.Info("audit_sealed_leaf_bytes", "bytes", 1),
		figure.Goal("audit_disk_overhead", "GB_per_10m", 2, "<=", 1),
	}
	if !s.isFullSize() {
		all = append(all, figure.Info(s.sized("audit_disk_overhead", "mb"), "MB", 0))
	}
	return all
}

// decade is a log size. The cost of an event at that size is measured while the log grows from half of it to
// all of it.
type decade struct {
	size  int64
	spent []cpuCost // one per window; small logs have several
}

// cost returns the median CPU time in µs to append an event and, if segments were sealed, to seal it.
func (d *decade) cost() (apply, seal float64) {
	var all []float64
	for _, w := range d.spent {
		all = append(all, microseconds(w.apply)/float64(w.leaves))
		if w.segments > 0 {
			seal = microseconds(w.seal) / float64(w.segments*segment.Leaves)
		}
	}
	return figure.Median(all), seal
}

func microseconds(d time.Duration) float64 { return 1e3 * machine.Milliseconds(d) }

func (s *measurement) decades() []*decade {
	var all []*decade
	for size := int64(1000); size <= s.size; size *= 10 {
		all = append(all, &decade{size: size})
	}
	return all
}

// smallLogs is the size up to which a new log is filled for each window.
const smallLogs = 10_000

// appends fills the log, and measures what an event costs meanwhile and at the
// end.
func (s *measurement) appends(ctx context.Context) error {
	all := s.decades()
	for i := range 1 + s.ifQuick(3, 7) {
		if i == 1 { // the first one is a warm-up
			for _, d := range all {
				d.spent = nil
			}
		}
		if err := s.measureSmall(ctx, filepath.Join(s.dir, fmt.Sprint("small", i)), all); err != nil {
			return err
		}
	}
	if err := s.fill(ctx, all); err != nil {
		return err
	}
	s.tellCosts(all)
	return s.measureDiskUse(ctx)
}

// measureSmall fills a separate log for the small sizes.
func (s *measurement) measureSmall(ctx context.Context, dir string, all []*decade) error {
	l, err := newLog(ctx, dir, smallLogs)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	defer l.close()
	for _, d := range all {
		if d.size <= smallLogs {
			if err := l.window(ctx, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// window fills the log to a size and records the cost of the second half.
func (l *tenantLog) window(ctx context.Context, d *decade) error {
	if err := l.fill(ctx, d.size/2); err != nil {
		return err
	}
	from := l.spent
	if err := l.fill(ctx, d.size); err != nil {
		return err
	}
	d.spent = append(d.spent, l.spent.since(from))
	return nil
}

// prepare fills the log when only another part is run.
func (s *measurement) prepare(ctx context.Context) error { return s.fill(ctx, nil) }

// fill fills the log, and measures the windows of the sizes that are not small.
func (s *measurement) fill(ctx context.Context, all []*decade) (err error) {
	if s.log, err = newLog(ctx, filepath.Join(s.dir, "log"), s.size); err != nil {
		return err
	}
	for _, d := range all {
		if d.size > smallLogs {
			if err := s.log.window(ctx, d); err != nil {
				return err
			}
			fmt.Fprintf(s.Progress, "the log has %d events\n", d.size)
		}
	}
	if err := s.log.fill(ctx, s.size); err != nil {
		return err
	}
	s.log.now = time.Time{} // use the real clock from here on
	return s.log.service.Tick(ctx)
}

func (s *measurement) tellCosts(all []*decade) {
	t := figure.Table{TerminalOnly: true, Title: "Cost of an event as the log grows, in µs of CPU time",
		Head: []string{"events in the log", "to append it", "to seal it", "both", "segments sealed"},
		Note: fmt.Sprintf("Measured over the second half of the events. Append: the whole apply path, from Raft entries in batches of %d to "+
			"the\nstate's file, committed each %d events. Up to %d events medians of %d logs. Seal: writing the segment files and indexes, and "+
			"the\nentries that delete the leaves from the state, per leaf; a log that is shorter than a segment seals nothing.",
			raftBatch, commitLeaves, smallLogs, len(all[0].spent))}
	var plain, both, seals []float64
	for _, d := range all {
		apply, seal := d.cost()
		plain = append(plain, apply)
		row := []string{fmt.Sprint(d.size), fmt.Sprintf("%.1f", apply), "–", "–", fmt.Sprint(d.spent[0].segments)}
		if seal > 0 {
			both, seals = append(both, apply+seal), append(seals, seal)
			row[2], row[3] = fmt.Sprintf("%.1f", seal), fmt.Sprintf("%.1f", apply+seal)
		}
		t.Add(row...)
	}
	s.Table(t)
	s.Measure("audit_append_us", plain[len(plain)-1])
	s.Measure("audit_append_flat", slices.Max(plain)/slices.Min(plain))
	s.Measure("audit_append_growth", plain[len(plain)-1]/plain[0])
	if len(both) < 2 {
		s.SkipFigure("audit_append_flat_sealing", shorterLog)
	} else {
		s.Measure("audit_append_flat_sealing", slices.Max(both)/slices.Min(both))
	}
	if len(seals) == 0 {
		s.SkipFigure("audit_seal_us", shorterLog)
		s.SkipFigure("audit_seal_held_ms", shorterLog)
		return
	}
	c := s.log.cluster
	s.Measure("audit_seal_us", seals[len(seals)-1])
	s.Measure("audit_seal_held_ms", machine.Milliseconds(c.sealing))
	fmt.Fprintf(s.Out, "To seal a segment takes %.2f s of CPU time. An entry of it held the state for %.0f ms at most, a commit of events for %.0f ms.\n\n",
		s.log.spent.seal.Seconds()/float64(s.log.spent.segments), machine.Milliseconds(c.sealing), machine.Milliseconds(c.committing))
}

// measureDiskUse compares the log's size on disk with that of its leaves alone.
func (s *measurement) measureDiskUse(ctx context.Context) error {
	h, err := s.log.view().Head()
	if err != nil {
		return err
	}
	alone, plain, err := s.compressed(ctx, h.Size)
	if err != nil {
		return err
	}
	files, err := sizes(s.log.dir)
	if err != nil {
		return err
	}
	_, free := s.log.cluster.state.Size()
	t := figure.Table{TerminalOnly: true, Title: "The log on the disk", Head: []string{"what", "MB", "events", "bytes an event"},
		Note: fmt.Sprintf("Alone: in one zstd stream, at the level and with the window of the segments. state.db is the file's size; %.0f MB of "+
			"it are free pages,\nwhich are reused. The openings of commitments are not included.", float64(free)/1e6)}
	sealed := files[".seg"] + files[".index"]
	whole := sealed + files[".db"]
	for _, row := range []struct {
		name          string
		bytes, events int64
	}{{"leaves as they are", plain, h.Size}, {"leaves alone, compressed", alone, h.Size}, {"segments", files[".seg"], h.Sealed},
		{"indexes", files[".index"], h.Sealed},
		{"state.db", files[".db"], h.Size - h.Sealed}, {"all three", whole, h.Size}, {"beyond the leaves alone", whole - alone, h.Size}} {
		t.Add(row.name, fmt.Sprintf("%.1f", float64(row.bytes)/1e6), fmt.Sprint(row.events),
			fmt.Sprintf("%.1f", float64(row.bytes)/float64(max(row.events, 1))))
	}
	s.Table(t)
	events := float64(h.Size)
	s.Measure("audit_leaf_bytes", float64(plain)/events)
	s.Measure("audit_leaf_compressed_bytes", float64(alone)/events)
	if h.Sealed == 0 {
		s.SkipFigure("audit_sealed_leaf_bytes", shorterLog)
	} else {
		s.Measure("audit_sealed_leaf_bytes", float64(sealed)/float64(h.Sealed))
	}
	if !s.isFullSize() { // state.db does not grow with the log, so a smaller log would give a misleading figure
		s.SkipFigure("audit_disk_overhead", needsLong)
		s.Measure(s.sized("audit_disk_overhead", "mb"), float64(whole-alone)/1e6)
		return nil
	}
	s.Measure("audit_disk_overhead", float64(whole-alone)/events*most/1e9)
	return nil
}

// compressed returns the size of the leaves, compressed as one stream and uncompressed.
func (s *measurement) compressed(ctx context.Context, size int64) (alone, plain int64, err error) {
	var out counter
	z, err := zstd.NewWriter(&out, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(4<<20), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return 0, 0, err
	}
	err = s.log.view().Scan(ctx, 0, size, func(_ int64, leaf []byte) error {
		plain += int64(len(leaf))
		_, err := z.Write(leaf)
		return err
	})
	if e := z.Close(); err == nil {
		err = e
	}
	return int64(out), plain, err
}

// counter counts what is written to it.
type counter int64

func (c *counter) Write(b []byte) (int, error) {
	*c += counter(len(b))
	return len(b), nil
}

// sizes returns the total size of the files below dir, by suffix.
func sizes(dir string) (map[string]int64, error) {
	all := map[string]int64{}
	return all, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		i, err := d.Info()
		if err == nil {
			all[filepath.Ext(path)] += i.Size()
		}
		return err
	})
}
