package service

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/member"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

// plainProcs is a second GOMAXPROCS value, measured for comparison.
const plainProcs = 2

func writeName(kind member.Kind, clients, procs int, what string) string {
	name := "writes_"
	if kind == member.Evidence {
		name = "evidence_writes_"
	}
	name += fmt.Sprint(clients) + what
	if procs != appliance.MaxProcs() {
		name += fmt.Sprintf("_gomaxprocs_%d", procs)
	}
	return name
}

func writeFigures() []figure.Figure {
	all := []figure.Figure{figure.Info("append_fdatasync", "per_s", 0)}
	for _, procs := range []int{appliance.MaxProcs(), plainProcs} {
		for _, kind := range []member.Kind{member.Records, member.Evidence} {
			for _, n := range member.Clients() {
				all = append(all, figure.Info(writeName(kind, n, procs, "_clients"), "per_s", 0),
					figure.Info(writeName(kind, n, procs, "_over_fdatasync"), "ratio", 2))
			}
		}
	}
	return all
}

// cell is one cell of the table: medians over the rounds.
type cell struct {
	procs, clients int
	kind           member.Kind
}

// writes measures committed commands, and compares them with one writer that appends the same bytes to a file
// and syncs each record.
func (s *benchmark) writes(ctx context.Context) (err error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	m, err := member.RunAlone(ctx, filepath.Join(s.dir, "writes"), "clu_a", member.NewID(id.Node))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	w, err := m.Found(ctx)
	if err != nil {
		return err
	}
	rounds, window := s.ifQuick(1, 4), s.seconds(0.5, 1)
	rates, ratios, syncs := map[cell][]float64{}, map[cell][]float64{}, map[int][]float64{}
	for round := range rounds {
		fmt.Fprintf(s.Progress, "writes, round %d/%d\n", round+1, rounds)
		for _, procs := range []int{appliance.MaxProcs(), plainProcs} {
			runtime.GOMAXPROCS(procs)
			for _, n := range member.Clients() {
				plain, err := s.appendRate(ctx, w, window)
				if err != nil {
					return err
				}
				syncs[procs] = append(syncs[procs], plain)
				for _, kind := range []member.Kind{member.Records, member.Evidence} {
					rate, err := writeRate(ctx, w, kind, n, window)
					if err != nil {
						return err
					}
					c := cell{procs, n, kind}
					rates[c], ratios[c] = append(rates[c], rate), append(ratios[c], rate/plain)
				}
			}
		}
	}
	t := figure.Table{TerminalOnly: true, Title: "Commands committed and applied by a single node",
		Head: []string{"command", "GOMAXPROCS", "clients", "per second", "over append+fdatasync"},
		Note: fmt.Sprintf("Commands of %d bytes with one event each: a record of an access, and evidence added to sessions (every twentieth makes "+
			"the next\nsession). Medians of %d block(s) of %s each, in turn with one writer that appends the same bytes to a file on the same "+
			"disk and\nsyncs each: %.0f per second with GOMAXPROCS %d, %.0f with %d.",
			member.CommandSize, rounds, window, figure.Median(syncs[appliance.MaxProcs()]), appliance.MaxProcs(), figure.Median(syncs[plainProcs]), plainProcs)}
	for _, procs := range []int{appliance.MaxProcs(), plainProcs} {
		for _, kind := range []member.Kind{member.Records, member.Evidence} {
			for _, n := range member.Clients() {
				c := cell{procs, n, kind}
				rate, ratio := figure.Median(rates[c]), figure.Median(ratios[c])
				s.Measure(writeName(kind, n, procs, "_clients"), rate)
				s.Measure(writeName(kind, n, procs, "_over_fdatasync"), ratio)
				t.Add(string(kind), fmt.Sprint(procs), fmt.Sprint(n), fmt.Sprintf("%.0f", rate), fmt.Sprintf("%.2f", ratio))
			}
		}
	}
	s.Measure("append_fdatasync", figure.Median(syncs[appliance.MaxProcs()]))
	s.Table(t)
	return nil
}

// appendRate returns the records per second that one writer appends to a new file, syncing each.
func (s *benchmark) appendRate(ctx context.Context, w *member.Writer, window time.Duration) (perSecond float64, err error) {
	c, err := w.Record()
	if err != nil {
		return 0, err
	}
	b, err := command.Encode(c)
	if err != nil {
		return 0, err
	}
	f, err := os.CreateTemp(s.dir, "append-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	n, begin := 0, time.Now()
	for time.Since(begin) < window && ctx.Err() == nil {
		if _, err := f.Write(b); err != nil {
			return 0, err
		}
		if err := unix.Fdatasync(int(f.Fd())); err != nil {
			return 0, fmt.Errorf("fdatasync: %w", err)
		}
		n++
	}
	return float64(n) / time.Since(begin).Seconds(), ctx.Err()
}

// writeRate returns the commands per second that the given number of clients commit.
func writeRate(ctx context.Context, w *member.Writer, kind member.Kind, clients int, window time.Duration) (perSecond float64, err error) {
	var wg sync.WaitGroup
	counts, errs := make([]int, clients), make([]error, clients)
	begin := time.Now()
	for i := range clients {
		wg.Go(func() {
			next := w.Source(kind)
			for time.Since(begin) < window && errs[i] == nil {
				var c *command.Command
				if c, errs[i] = next(); errs[i] == nil {
					errs[i] = w.Propose(ctx, c)
				}
				counts[i]++
			}
		})
	}
	wg.Wait()
	took := time.Since(begin).Seconds()
	for _, n := range counts {
		perSecond += float64(n) / took
	}
	return perSecond, errors.Join(errs...)
}
