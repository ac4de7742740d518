package screening

import (
	"context"
	"fmt"
	"runtime"
	"sync"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/store/keys"
)

// storedCustomer is a customer as the state stores one, encrypted under the person's own key.
type storedCustomer struct {
	id          string
	key, sealed []byte
}

// rescreen compares all customers with 500 changed entries, as a node does after an import. Each customer's
// key is unwrapped, and the name decrypted with it.
func rescreen(ctx context.Context, r *figure.Report, o rig.Options) error {
	const changed, batch = 500, 10_000
	customers := 1_000_000
	if o.Quick {
		customers = 2 * batch
	}
	name := "screening_again_" + figure.Size(customers) + "_s"
	if o.Quick {
		r.Declare(figure.Info(name, "s", 1))
	} else {
		r.Declare(figure.Goal(name, "s", 1, "<", 300))
	}
	w, err := newWriter(o.Seed)
	if err != nil {
		return err
	}
	list := match.List{ID: "invented", Version: "1", Entries: entries(w.publish(50_000))}
	ix, err := match.New(ctx, []match.List{list})
	if err != nil {
		return err
	}
	list.Entries = list.Entries[:changed]
	watch, err := ix.Subindex(ctx, []match.List{list})
	if err != nil {
		return err
	}
	tenant, err := newTenant(r)
	if err != nil {
		return err
	}

	p := figure.NewProgress(r.Progress, "customers", customers/batch)
	defer p.End()
	spent, alerts := 0.0, 0
	for range customers / batch {
		page := make([]storedCustomer, batch)
		for i := range page {
			if page[i], err = file(tenant, fmt.Sprint("sub_", i), w.stranger().Query); err != nil {
				return err
			}
		}
		ms, err := rig.Cost(func() error {
			n, err := compare(ctx, tenant, watch, page)
			alerts += n
			return err
		})
		if err != nil {
			return err
		}
		spent += ms / 1000
		p.Step()
	}
	r.Measure(name, spent)
	t := figure.Table{Title: "Rescreening after an import", Head: []string{"customers", "entries", "CPU s", "alerts"},
		Note: "The time is that of one core."}
	t.Add(fmt.Sprint(customers), fmt.Sprint(changed), fmt.Sprintf("%.0f", spent), fmt.Sprint(alerts))
	r.Table(t)
	return nil
}

func newTenant(r *figure.Report) (*keys.Tenant, error) {
	dir, err := r.TempDir()
	if err != nil {
		return nil, err
	}
	s, err := past.NewKeys(dir, "clu_eval")
	if err != nil {
		return nil, err
	}
	wrapped, err := s.NewTenant("ten_eval")
	if err != nil {
		return nil, err
	}
	return s.Tenant("ten_eval", wrapped)
}

func file(t *keys.Tenant, id string, q match.Query) (storedCustomer, error) {
	u, key, err := t.NewSubject(id)
	if err != nil {
		return storedCustomer{}, err
	}
	sealed, err := screening.SealIdentities(u, id, q)
	return storedCustomer{id, key, sealed}, err
}

// compare screens a page of customers on all cores, and counts those who would get a case.
func compare(ctx context.Context, t *keys.Tenant, w *match.Subindex, page []storedCustomer) (int, error) {
	workers := runtime.GOMAXPROCS(0)
	found, errs := make([]int, workers), make([]error, workers)
	var group sync.WaitGroup
	for first := range workers {
		group.Go(func() {
			for i := first; i < len(page) && errs[first] == nil; i += workers {
				var one bool
				if one, errs[first] = named(ctx, t, w, &page[i]); one {
					found[first]++
				}
			}
		})
	}
	group.Wait()
	all := 0
	for i := range found {
		if errs[i] != nil {
			return 0, errs[i]
		}
		all += found[i]
	}
	return all, nil
}

func named(ctx context.Context, t *keys.Tenant, w *match.Subindex, c *storedCustomer) (bool, error) {
	u, err := t.Subject(c.id, c.key)
	if err != nil {
		return false, err
	}
	q, err := screening.OpenIdentities(u, c.id, c.sealed)
	if err != nil {
		return false, err
	}
	hits, err := w.Search(ctx, q[0]) // each customer has one identity
	return len(hits) > 0 && (hits[0].Certain || hits[0].Score >= match.Alert), err
}
