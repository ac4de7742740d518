package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// Soak keeps a node at its rated load, 70 % of its capacity, for two hours. It compares the last quarter of
// the run with the second, by which time the node is warm.
func Soak(ctx context.Context, r *figure.Report, o rig.Options) error {
	declareSoak(r)
	return underLoad(ctx, r, o, 2*time.Hour, (*loadTenant).soak)
}

func declareSoak(r *figure.Report) {
	r.Declare(figure.Info("soak_minutes", "min", 1), figure.Info("soak_verifications", "verifications", 0),
		figure.Goal("soak_errors", "%", 2, "<", 0.1), figure.Goal("soak_memory_growth", "%", 1, "<", 5),
		figure.Goal("soak_throughput_loss", "%", 1, "<", 10), figure.Goal("soak_loss_per_cpu_second", "%", 1, "<", 10))
}

func (t *loadTenant) soak(ctx context.Context) (err error) {
	file, err := os.Create(filepath.Join(figure.BuildDir, "soak.csv"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	fmt.Fprintf(t.Progress, "samples go to %s\n", file.Name())
	var (
		samples []sample
		result  *loadtest.Result
		done    = make(chan struct{})
	)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		samples, err = t.watch(ctx, done, file)
		return err
	})
	group.Go(func() (err error) {
		defer close(done)
		result, err = t.judge(ctx, "A node at its rated load", loadtest.Hours, t.Duration)
		return err
	})
	if err := group.Wait(); err != nil {
		return err
	}
	reportSoak(t.Report, result, samples)
	return nil
}

// sample is one reading of the node.
type sample struct {
	at       time.Time
	memory   float64 // anonymous bytes
	cpu      float64 // seconds since the node's start
	verified float64 // since the node's start
}

// watch samples the node until done is closed. It writes each sample at once, so that a run that is cut off
// still leaves its curve.
func (t *loadTenant) watch(ctx context.Context, done <-chan struct{}, csv io.Writer) (all []sample, err error) {
	if _, err := fmt.Fprintln(csv, "time,memory_bytes,cpu_seconds,verifications"); err != nil {
		return nil, err
	}
	const wanted = 1440 // every 5 s for two hours: the memory swings with each collection, so a median needs many
	tick := time.NewTicker(max(t.Duration/wanted, time.Second/2))
	defer tick.Stop()
	for {
		select {
		case <-done:
			return all, nil
		case <-tick.C:
		}
		metrics, err1 := t.node.Samples(ctx)
		memory, err2 := t.node.Memory()
		cpu, err3 := t.node.CPU()
		if err := errors.Join(err1, err2, err3); err != nil {
			return nil, t.node.Explain(fmt.Errorf("cannot sample it: %w", err))
		}
		x := sample{time.Now(), memory.Anonymous, cpu.Seconds(), metrics["gatehouse_jobs_measured"]}
		all = append(all, x)
		if _, err := fmt.Fprintf(csv, "%s,%.0f,%.2f,%.0f\n", x.at.UTC().Format("2006-01-02T15:04:05.000Z"), x.memory, x.cpu, x.verified); err != nil {
			return nil, err
		}
	}
}

// period summarises the samples of one quarter of the run.
type period struct{ memory, perMinute, perCPUSecond float64 }

// summarise returns false if the samples from begin to end show no verification.
func summarise(samples []sample, begin, end time.Time) (_ period, ok bool) {
	var memory []float64
	var first, last sample
	for _, x := range samples {
		if x.at.Before(begin) || x.at.After(end) {
			continue
		}
		if memory == nil {
			first = x
		}
		memory, last = append(memory, x.memory), x
	}
	verified := last.verified - first.verified
	if verified == 0 {
		return period{}, false
	}
	return period{figure.Median(memory), verified / last.at.Sub(first.at).Minutes(), verified / (last.cpu - first.cpu)}, true
}

func reportSoak(r *figure.Report, result *loadtest.Result, samples []sample) {
	r.Measure("soak_minutes", result.Seconds/60)
	r.Measure("soak_verifications", float64(result.Decided))
	r.Measure("soak_errors", 100*float64(result.Failed+result.Refused)/float64(result.Due))
	t := figure.Table{Title: "Quarters of the run", Head: []string{"quarter", "memory MB, median", "verifications a minute", "per CPU second"},
		Note: "The figures compare the fourth quarter with the second. The load is fixed and below the capacity, so a node\n" +
			"that slows down first shows it in the verifications per CPU second."}
	length := time.Duration(result.Seconds / 4 * float64(time.Second))
	var quarters [4]period
	var measured [4]bool
	for i := range quarters {
		begin := result.Started.Add(time.Duration(i) * length)
		quarters[i], measured[i] = summarise(samples, begin, begin.Add(length))
		t.Add(fmt.Sprint(i+1), whole(quarters[i].memory/1e6), whole(quarters[i].perMinute), fmt.Sprintf("%.2f", quarters[i].perCPUSecond))
	}
	r.Table(t)
	if !measured[1] || !measured[3] {
		r.Skip("idle-quarter")
		return
	}
	early, late := quarters[1], quarters[3]
	r.Measure("soak_memory_growth", 100*(late.memory/early.memory-1))
	r.Measure("soak_throughput_loss", 100*(1-late.perMinute/early.perMinute))
	r.Measure("soak_loss_per_cpu_second", 100*(1-late.perCPUSecond/early.perCPUSecond))
}
