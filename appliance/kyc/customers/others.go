package customers

import (
	"context"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

// othersTimeout limits the search for other records. It takes milliseconds, unless the gallery is still loading.
const othersTimeout = 5 * time.Second

// OtherRecords returns the records that share a face or a document with a person, and that their erasure leaves. It returns none to
// a caller who may not see them. An erasure must work with damaged data and a locked tenant, so a failure only clears searched.
func (s *Service) OtherRecords(ctx context.Context, c access.Caller, subject string) (all []api.OtherRecord, searched bool) {
	if !maySeeNames(c) {
		return nil, false
	}

	ctx, cancel := context.WithTimeout(ctx, othersTimeout)
	defer cancel()
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, false
	}
	found, err := s.standing.OtherRecords(ctx, c.Tenant, subject)

	for _, r := range found {
		one := api.OtherRecord{Subject: r.Subject}
		for _, way := range r.Ways {
			one.SharedBy = append(one.SharedBy, string(way))
		}
		all = append(all, one)
	}
	return all, err == nil
}
