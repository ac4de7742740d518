package kyc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/imports"
)

const (
	// rowsInFlight keeps a node busy. It enrols one face at a time, so more would only wait there.
	rowsInFlight = 8
	// rowPatience is how long a row is sent again. It outlasts an election, and a restart of the node.
	rowPatience = 2 * time.Minute
)

// rowSender sends the rows of a plan.
type rowSender struct {
	node *client.Client
	plan *imports.Plan
	of   string // empty for a dry run
	// upload is set once a row has needed its pictures. Until then they stay behind, so that resuming is quick.
	upload atomic.Bool
}

// sendAll calls done with each row's result, in their order.
func (s *rowSender) sendAll(ctx context.Context, done func(int, *api.ImportedCustomer) error, progress func(done, total int)) error {
	group, inGroup := errgroup.WithContext(ctx)
	group.SetLimit(rowsInFlight)
	previous := make(chan struct{})
	close(previous)
	for i := 0; i < len(s.plan.Customers) && inGroup.Err() == nil; i++ {
		turn, next := previous, make(chan struct{})
		previous = next
		group.Go(func() error {
			defer close(next)
			result, err := s.send(inGroup, i)
			if <-turn; err != nil {
				return fmt.Errorf("line %d: %w", s.plan.Customers[i].Line, err)
			}
			progress(i+1, len(s.plan.Customers))
			return done(i, result)
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

func (s *rowSender) send(ctx context.Context, i int) (*api.ImportedCustomer, error) {
	row, err := s.plan.Submission(s.of, i)
	if err != nil {
		return nil, err
	}
	if !s.upload.Load() {
		result, err := s.insist(ctx, client.CustomerRow{Import: row.Import, Row: row.Row, Proof: row.Proof})
		if err != nil || result.Result != imports.PicturesNeeded {
			return result, err
		}
		s.upload.Store(true)
	}
	return s.insist(ctx, client.CustomerRow(row))
}

func (s *rowSender) insist(ctx context.Context, row client.CustomerRow) (*api.ImportedCustomer, error) {
	for began := time.Now(); ; {
		result, err := s.node.ImportCustomer(ctx, row)
		p, isProblem := errors.AsType[*client.Problem](err)
		mayPass := isProblem && (p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests) || errors.Is(err, client.ErrUnreachable)
		if !mayPass || time.Since(began) > rowPatience {
			return result, err
		}
		if err := task.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
	}
}
