package service

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/node"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
)

// budgetStages returns the time budget of each stage and the total, in milliseconds. Including the upload, a
// customer waits at most five seconds.
func budgetStages() []struct {
	name string
	goal float64
} {
	return []struct {
		name string
		goal float64
	}{{"ingest", 200}, {"face", 500}, {"document", 1000}, {"decision", 100}, {"server", 3000}}
}

func budgetFigures() []figure.Figure {
	var all []figure.Figure
	for _, st := range budgetStages() {
		all = append(all, figure.Info("p50_"+st.name+"_ms", "ms", 1), figure.Goal("p95_"+st.name+"_ms", "ms", 1, "<", st.goal))
	}
	for _, st := range budgetStages() {
		all = append(all, figure.Info("p50_"+st.name+"_saturated_ms", "ms", 1), figure.Info("p95_"+st.name+"_saturated_ms", "ms", 1))
	}
	all = append(all, figure.Goal("retake_told", "ms", 1, "<", 300))
	return append(all, figure.Goal("steps_wall_over_slowest", "ratio", 3, "<", 1.2), figure.Info("steps_wall_over_slowest_alone", "ratio", 3))
}

// The stages of a verification's two sides, as appliance/kyc/verification/measurement times them. A side's stages are
// sequential, and add up to its whole time.
func documentSide(ms map[string]float64) float64 {
	return ms["decode_document"] + ms["document"] + ms["portrait"]
}

func selfieSide(ms map[string]float64) float64 {
	return ms["decode_selfie"] + ms["face"] + ms["quality"] + ms["liveness"]
}

// spans are the times of verifications, in milliseconds.
type spans struct {
	mu     sync.Mutex
	stages map[string][]float64 // of each stage
	ratios []float64            // total time divided by the slower side's
}

// budget times single verifications, first with one caller, then at saturation.
func (b *bench) budget(ctx context.Context) error {
	t := figure.Table{Title: "Times of a verification, in ms", Head: []string{"callers", "verifications", "stage", "p50", "p95"},
		Note: "Ingest is one PUT of a picture, at the caller. Face and document are the sums of their stages, decoding included. Decision is " +
			"the\ncommit of decision, result and events, read from the node's histogram with linear interpolation within a bucket.\nServer is " +
			"from the first PUT to the decision, at the caller."}
	for _, at := range []struct {
		callers int
		suffix  string
	}{{1, ""}, {len(b.clients), "_saturated"}} {
		fmt.Fprintf(b.Progress, "stages, %d caller(s)\n", at.callers)
		count := b.ifQuick(8, 40)
		if at.callers > 1 {
			count = b.ifQuick(3, 6) * at.callers
		}
		x, commits, err := b.singles(ctx, at.callers, count)
		if err != nil {
			return err
		}
		for _, st := range budgetStages() {
			p50, p95 := commits.quantile(0.5), commits.quantile(0.95)
			if st.name != "decision" {
				p50, p95 = figure.Percentile(x.stages[st.name], 50), figure.Percentile(x.stages[st.name], 95)
			}
			b.Measure("p50_"+st.name+at.suffix+"_ms", p50)
			b.Measure("p95_"+st.name+at.suffix+"_ms", p95)
			t.Add(fmt.Sprint(at.callers), fmt.Sprint(count), st.name, fmt.Sprintf("%.1f", p50), fmt.Sprintf("%.1f", p95))
		}
		if at.callers == 1 {
			b.Measure("steps_wall_over_slowest", figure.Median(x.ratios))
		}
	}
	b.Table(t)
	if err := b.measureRetake(ctx); err != nil {
		return err
	}
	return b.sides(ctx)
}

// measureRetake measures the median time from a selfie's first byte to the request to retake it, on an idle
// node.
func (b *bench) measureRetake(ctx context.Context) error {
	faceless, err := perception.Faceless(ctx)
	if err != nil {
		return err
	}
	var took []float64
	for range b.ifQuick(3, 15) {
		made, err := b.clients[0].CreateSession(ctx, "", node.SessionRequest())
		if err != nil {
			return err
		}
		p, err := node.Picture(faceless)
		if err != nil {
			return err
		}
		start := time.Now()
		e, err := b.clients[0].PutEvidence(ctx, made.Id, api.SlotSelfie, p)
		if err != nil {
			return err
		}
		took = append(took, machine.Milliseconds(time.Since(start)))
		if e.Retake == nil {
			return fmt.Errorf("session %s took a selfie without a face", made.Id)
		}
	}
	b.Measure("retake_told", figure.Median(took))
	return nil
}

// singles runs verifications step by step, each caller one at a time.
func (b *bench) singles(ctx context.Context, callers, count int) (*spans, *buckets, error) {
	before, err := b.commits(ctx)
	if err != nil {
		return nil, nil, err
	}
	x := &spans{stages: map[string][]float64{}}
	free := make(chan int, callers) // callers that are idle
	for caller := range callers {
		free <- caller
	}
	err = figure.Each(ctx, b.Progress, "verifications", count, callers, func(ctx context.Context, _ int) error {
		caller := <-free
		defer func() { free <- caller }()
		return b.single(ctx, caller, x)
	})
	if err != nil {
		return nil, nil, err
	}
	after, err := b.commits(ctx)
	if err != nil {
		return nil, nil, err
	}
	after.subtract(before)
	if after.count() != float64(count) {
		return nil, nil, fmt.Errorf("the node counts %.0f decisions, %d were made", after.count(), count)
	}
	return x, after, nil
}

// single runs one verification, step by step.
func (b *bench) single(ctx context.Context, caller int, x *spans) error {
	c := b.clients[caller]
	made, err := c.CreateSession(ctx, "", node.SessionRequest())
	if err != nil {
		return err
	}
	begin := time.Now()
	var puts []float64
	for _, e := range []struct {
		slot api.Slot
		data []byte
	}{{api.SlotDocumentFront, b.in.Evidence.Document}, {api.SlotSelfie, b.in.Evidence.Selfie}} {
		p, err := node.Picture(e.data)
		if err != nil {
			return err
		}
		start := time.Now()
		if _, err := c.PutEvidence(ctx, made.Id, e.slot, p); err != nil {
			return err
		}
		puts = append(puts, machine.Milliseconds(time.Since(start)))
	}
	done, err := c.Submit(ctx, "", made.Id, node.DecisionWait)
	whole := machine.Milliseconds(time.Since(begin))
	if err != nil {
		return err
	}
	if err := node.Decided(done); err != nil {
		return err
	}
	ms := done.Decision.TimingsMs
	x.mu.Lock()
	defer x.mu.Unlock()
	x.stages["ingest"] = append(x.stages["ingest"], puts...)
	x.stages["face"] = append(x.stages["face"], selfieSide(ms))
	x.stages["document"] = append(x.stages["document"], documentSide(ms))
	x.stages["server"] = append(x.stages["server"], whole)
	slower := max(selfieSide(ms), documentSide(ms))
	if slower <= 0 || ms["total"] < slower/2 {
		return fmt.Errorf("session %s has the timings %v: they cannot be", made.Id, ms)
	}
	x.ratios = append(x.ratios, ms["total"]/slower)
	return nil
}

// sides compares a whole verification with its slower side alone, on an idle engine. The stage times cannot
// show this, because they include waiting for a worker.
func (b *bench) sides(ctx context.Context) error {
	var whole, slower []float64
	for range b.ifQuick(3, 9) {
		w, err := machine.Wall(func() error { return b.in.Check(ctx, b.engine) })
		if err != nil {
			return err
		}
		d, err := machine.Wall(func() error { return documentAlone(ctx, b.engine, b.in.Evidence.Document) })
		if err != nil {
			return err
		}
		f, err := machine.Wall(func() error { return selfieAlone(ctx, b.engine, b.in.Evidence.Selfie) })
		if err != nil {
			return err
		}
		whole, slower = append(whole, w), append(slower, max(d, f))
	}
	b.Measure("steps_wall_over_slowest_alone", figure.Median(whole)/figure.Median(slower))
	return nil
}

var errNoFace = errors.New("no face in a picture that has one")

func documentAlone(ctx context.Context, e *engine.Engine, data []byte) error {
	p, err := engine.Decode(ctx, data)
	if err != nil {
		return err
	}
	if _, err := e.Documents.Read(ctx, p, document.Options{Today: time.Now(), Text: document.TextCompared}); err != nil {
		return err
	}
	found, err := e.Faces.Detect(ctx, p)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return errNoFace
	}
	_, err = e.Faces.Embed(ctx, p, &found[0])
	return err
}

func selfieAlone(ctx context.Context, e *engine.Engine, data []byte) error {
	p, err := engine.Decode(ctx, data)
	if err != nil {
		return err
	}
	found, err := e.Faces.Detect(ctx, p)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return errNoFace
	}
	f := &found[0]
	if _, err := e.Faces.Embed(ctx, p, f); err != nil {
		return err
	}
	if _, err := face.MeasureQuality(p, f); err != nil {
		return err
	}
	if _, err := e.Faces.AssessVisibility(ctx, p, f); err != nil {
		return err
	}
	_, err = e.Faces.AssessLiveness(ctx, p, f)
	return err
}

// buckets is a Prometheus histogram: cumulative counts by upper bound, in seconds.
type buckets struct{ edges, upTo []float64 }

// commits reads the histogram of the decisions' commits.
func (b *bench) commits(ctx context.Context) (*buckets, error) {
	text, err := b.node.Get(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	return readBuckets(string(text), `gatehouse_stage_seconds_bucket{stage="commit",le="`)
}

// readBuckets parses the lines with the prefix, which are in order.
func readBuckets(text, prefix string) (*buckets, error) {
	h := &buckets{}
	for line := range strings.Lines(text) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), prefix)
		if !ok {
			continue
		}
		edge, value, _ := strings.Cut(rest, `"} `)
		at, err := strconv.ParseFloat(edge, 64) // "+Inf" too
		n, err2 := strconv.ParseFloat(value, 64)
		if err := errors.Join(err, err2); err != nil {
			return nil, fmt.Errorf("/metrics: %q: %w", line, err)
		}
		h.edges, h.upTo = append(h.edges, at), append(h.upTo, n)
	}
	return h, nil
}

// subtract removes the counts of an earlier reading.
func (h *buckets) subtract(before *buckets) {
	for i := range before.upTo {
		h.upTo[i] -= before.upTo[i]
	}
}

func (h *buckets) count() float64 {
	if len(h.upTo) == 0 {
		return 0
	}
	return h.upTo[len(h.upTo)-1]
}

// quantile returns a quantile in milliseconds, interpolating linearly within a bucket. Times beyond the last
// bound are infinite.
func (h *buckets) quantile(q float64) float64 {
	want, edge, below := q*h.count(), 0.0, 0.0
	for i, n := range h.upTo {
		if n >= want && n > below {
			if math.IsInf(h.edges[i], 1) {
				return math.Inf(1)
			}
			return 1000 * (edge + (h.edges[i]-edge)*(want-below)/(n-below))
		}
		edge, below = h.edges[i], n
	}
	return math.Inf(1)
}
