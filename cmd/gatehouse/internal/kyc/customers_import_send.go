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

// rowSender sends the rows of a plan.
type rowSender struct {
	put  func(context.Context, client.CustomerRow) (*api.ImportedCustomer, error)
	plan *imports.Plan
	of   string // empty for a dry run
	// upload is set once a row has needed its pictures. Until then they stay behind, so that resuming is quick.
	upload atomic.Bool
	window *rowWindow
}

// sendAll calls done with each row's result, in their order.
func (s *rowSender) sendAll(ctx context.Context, done func(int, *api.ImportedCustomer) error, progress func(done, total int)) error {
	s.window = newRowWindow()
	group, inGroup := errgroup.WithContext(ctx)
	group.SetLimit(maxRowsInFlight)
	previous := make(chan struct{})
	close(previous)
	for i := 0; i < len(s.plan.Customers) && inGroup.Err() == nil; i++ {
		turn, next := previous, make(chan struct{})
		previous = next
		group.Go(func() error {
			if i > 0 && s.plan.Customers[i-1].Reference == s.plan.Customers[i].Reference { // a customer comes before their fraud
				select {
				case <-turn:
				case <-inGroup.Done():
					return nil
				}
			}
			result, err := s.send(inGroup, i)
			if err != nil { // at once, so that the rows before it end too
				return fmt.Errorf("line %d: %w", s.plan.Customers[i].Line, err)
			}
			select {
			case <-turn:
			case <-inGroup.Done():
				return nil
			}
			defer close(next)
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

// insist sends a row until the node answers it, or seems to be gone.
func (s *rowSender) insist(ctx context.Context, row client.CustomerRow) (*api.ImportedCustomer, error) {
	for {
		if err := s.window.enter(ctx); err != nil {
			return nil, err
		}
		began := time.Now()
		result, err := s.put(ctx, row)
		if !mayPass(err) {
			s.window.answered(time.Since(began), err == nil && result.Result != imports.PicturesNeeded)
			return result, err
		}
		if silence, isGone := s.window.failed(); isGone {
			return nil, fmt.Errorf("the node has taken no row for %v: %w", silence.Round(time.Second), err)
		}
		if err := task.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
	}
}

// mayPass reports whether an error is that of a node which is slow, busy or restarting.
func mayPass(err error) bool {
	if p, ok := errors.AsType[*client.Problem](err); ok {
		return p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests || p.Status == http.StatusRequestTimeout
	}
	return errors.Is(err, client.ErrUnreachable)
}
