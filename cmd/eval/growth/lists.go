package growth

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"runtime"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/screening/synthetic"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/screening"
)

const (
	searches = 200
	// customerSeed differs from the list's seed, so that the customers are not its first entries.
	customerSeed = 3
)

// listCosts holds what a list costs per entry. A search is per 1,000 entries.
type listCosts struct {
	parse, index, search cost
	heap                 float64 // bytes
}

// compareLists compares a screening list that has the given number of entries with a longer one.
func compareLists(ctx context.Context, r *figure.Report, entries int) error {
	small, err := measureList(ctx, entries)
	if err != nil {
		return err
	}
	large, err := measureList(ctx, factor*entries)
	if err != nil {
		return err
	}
	c := newComparison(r, "Ten times the list entries", entries, fmt.Sprintf("By the number of invented persons in a FollowTheMoney file. "+
		"CPU time of one run; a search is the mean of %d invented customers. A longer list has more similar names for a search to score.", searches))
	c.addCosts("list_import", "reading the file, per entry", [2][]cost{{small.parse}, {large.parse}})
	c.addCosts("list_index", "building the index, per entry", [2][]cost{{small.index}, {large.index}})
	c.addCosts("list_search", "screening a customer, per 1,000 entries", [2][]cost{{small.search}, {large.search}})
	c.add("list_heap", "the heap that list and index keep, per entry", "bytes", small.heap, large.heap)
	r.Table(c.table)
	return nil
}

func measureList(ctx context.Context, entries int) (c listCosts, err error) {
	content, err := screening.InventPEPs(entries)
	if err != nil {
		return c, err
	}
	defer runtime.KeepAlive(content) // it is part of both readings of the heap
	file := list.File{Name: "entities.ftm.json", Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }}
	customers, err := synthetic.New(customerSeed)
	if err != nil {
		return c, err
	}
	var parsed *list.List
	var index *match.Index
	n, before := float64(entries), liveHeap()
	if c.parse, err = measure(n, func() (err error) { parsed, err = list.Read(ctx, file); return err }); err != nil {
		return c, err
	}
	lists := []match.List{{ID: "peps", Version: "1", Entries: parsed.Entries}}
	if c.index, err = measure(n, func() (err error) { index, err = match.New(ctx, lists); return err }); err != nil {
		return c, err
	}
	c.heap = (liveHeap() - before) / n
	c.search, err = measure(searches*n/1000, func() (err error) {
		for i := 0; i < searches && err == nil; i++ {
			p := customers.Person()
			_, err = index.Search(ctx, match.Query{Names: []string{p.Name()}, Kind: list.Person, Births: []list.Date{p.Birth}})
		}
		return err
	})
	return c, err
}
