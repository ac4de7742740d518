package gallery

import (
	"context"
	"fmt"
	"slices"
)

// Engine selects the search algorithm.
type Engine string

const (
	// Exact compares all templates; it misses none.
	Exact Engine = "exact"
	// Graph uses the HNSW index, and may miss some templates. Call BuildGraph first.
	Graph Engine = "graph"
)

// MaxK is the maximum number of candidates per search.
const MaxK = 1024

// Query holds the parameters of a search.
type Query struct {
	K     int     // maximum number of candidates, 1 to MaxK
	Min   float64 // minimum similarity, -1 to 1
	Since uint64  // match only templates with a greater number
	// Skip, if not nil, excludes templates by number. It is called concurrently, and only for the few rows
	// that may be candidates.
	Skip   func(number uint64) bool
	Engine Engine // empty: Exact
	// Effort is the HNSW efSearch parameter, K to 4,096. Zero means DefaultEffort.
	Effort int
}

// Candidate is a template that is similar to the probe.
type Candidate struct {
	Number     uint64  `json:"number"`
	Similarity float64 `json:"similarity"` // cosine, -1 to 1
}

// probeResult is the result for one probe.
type probeResult = []Candidate

func (q *Query) validate() error {
	switch {
	case q.K < 1 || q.K > MaxK:
		return fmt.Errorf("%w: k = %d is out of range (1 to %d)", ErrQuery, q.K, MaxK)
	case !(q.Min >= -1 && q.Min <= 1):
		return fmt.Errorf("%w: minimum similarity %g is out of range (-1 to 1)", ErrQuery, q.Min)
	case q.Engine != "" && q.Engine != Exact && q.Engine != Graph:
		return fmt.Errorf("%w: unknown engine %q; use %q or %q", ErrQuery, q.Engine, Exact, Graph)
	}
	return nil
}

// Search returns the K templates most similar to the probe, best first, with ties in enrolment order. The
// exact engine's result is deterministic, and equals that of a brute-force comparison. Errors: ErrModel,
// ErrDimension, ErrNotUnit, ErrQuery, ErrClosed, ErrNoGraph, or the error of the context or of Config.Vector.
func (g *Gallery) Search(ctx context.Context, t Template, q Query) ([]Candidate, error) {
	all, err := g.SearchBatch(ctx, []Template{t}, q)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// SearchBatch searches for several probes in shared passes, and returns one result per probe, in order.
func (g *Gallery) SearchBatch(ctx context.Context, templates []Template, q Query) ([][]Candidate, error) {
	if err := q.validate(); err != nil {
		return nil, err
	}
	probes := make([]*probe, len(templates))
	for i, t := range templates {
		length, err := g.validateTemplate(t)
		if err != nil {
			return nil, fmt.Errorf("probe %d: %w", i, err)
		}
		probes[i] = newProbe(g.shape, t.Vector, length)
	}
	if q.Engine == Graph {
		return g.searchGraph(ctx, probes, q)
	}
	return g.searchExact(ctx, probes, q)
}

// searchExact compares the probes with every row.
func (g *Gallery) searchExact(ctx context.Context, probes []*probe, q Query) ([]probeResult, error) {
	scan := func(probes []*probe, q Query) ([][]contender, error) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s := &searchRequest{ctx: ctx, query: q, probes: probes}
		err := g.queue.run(s, g.runPass)
		return s.found, err
	}
	out := make([]probeResult, 0, len(probes))
	for part := range slices.Chunk(probes, passProbes) {
		found, err := scan(part, q)
		if err != nil {
			return nil, err
		}
		for i, p := range part {
			best, err := g.confirm(p, q, found[i], func(q Query) ([]contender, error) {
				again, err := scan(part[i:i+1], q)
				return slices.Concat(again...), err
			})
			if err != nil {
				return nil, err
			}
			out = append(out, best)
		}
	}
	return out, nil
}
