package onnx

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// Claim identifies the owner and priority of work, for fair scheduling of workers and GPUs. The owner that
// has used the least time goes first; other work pauses between inferences.
type Claim struct {
	Owner      string
	Background bool // yields to interactive work
	Reserved   int  // percentage of time; the owner has priority until it has used that much
	// Flooding counts the unreserved time twice. An owner who needs half of all time then has some to spare, and need not wait.
	Flooding bool
}

type claimKey struct{}

// Context returns a copy of ctx that carries the claim.
func (c Claim) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, claimKey{}, c)
}

func claimOf(ctx context.Context) Claim { c, _ := ctx.Value(claimKey{}).(Claim); return c }

func (c Claim) claim() Claim { return c }

// reservedTime returns the reserved part of a duration.
func (c Claim) reservedTime(of time.Duration) time.Duration {
	return of / 100 * time.Duration(c.Reserved)
}

const (
	// maxCredit limits the credit that an idle owner can build up. A verification takes about half a second
	// of inference (make bench).
	maxCredit = time.Second
	// fifoInterval makes every 16th turn first come, first served, so that background work that has started
	// also finishes and frees its memory.
	fifoInterval = 16
)

// fairShare tracks the time used on all workers and GPUs. Background work is accounted separately.
type fairShare struct {
	mu          sync.Mutex
	interactive *usageAccount
	background  *usageAccount
}

// usageAccount records the time that each owner has used.
type usageAccount struct {
	total     time.Duration            // used by all owners
	reserved  map[string]time.Duration // reserved time used, by owner
	shared    map[string]time.Duration // unreserved time used, by owner
	maxShared time.Duration            // largest value in shared
}

func newUsageAccount() *usageAccount {
	return &usageAccount{shared: map[string]time.Duration{}, reserved: map[string]time.Duration{}}
}

func newFairShare() *fairShare {
	return &fairShare{interactive: newUsageAccount(), background: newUsageAccount()}
}

func (s *fairShare) charge(c Claim, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.interactive
	if c.Background {
		a = s.background
	}
	if a.isUnderReservation(c) {
		a.reserved[c.Owner] = max(a.reserved[c.Owner], c.reservedTime(a.total)-maxCredit) + took
	} else {
		a.shared[c.Owner] = a.usage(c.Owner) + took
		if c.Flooding {
			a.shared[c.Owner] += took
		}
		a.maxShared = max(a.maxShared, a.shared[c.Owner])
	}
	a.total += took
}

func (a *usageAccount) usage(who string) time.Duration {
	return max(a.shared[who], a.maxShared-maxCredit)
}

// isUnderReservation reports whether an owner has used less than its reserved time.
func (a *usageAccount) isUnderReservation(c Claim) bool {
	return a.reserved[c.Owner] < c.reservedTime(a.total)
}

func (s *fairShare) compare(a, b Claim) int {
	switch {
	case a.Background && b.Background:
		return s.background.compare(a, b)
	case a.Background:
		return 1
	case b.Background:
		return -1
	}
	return s.interactive.compare(a, b)
}

func (a *usageAccount) compare(x, y Claim) int {
	if due := a.isUnderReservation(x); due != a.isUnderReservation(y) {
		if due {
			return -1
		}
		return 1
	}
	return cmp.Compare(a.usage(x.Owner), a.usage(y.Owner))
}

// scheduleOrder returns the waiters, given in arrival order, in the order in which to serve them. served
// counts the turns so far.
func scheduleOrder[W interface{ claim() Claim }](s *fairShare, served uint64, waiting []W) []W {
	if served%fifoInterval == fifoInterval-1 {
		return waiting
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedStableFunc(slices.Values(waiting), func(a, b W) int { return s.compare(a.claim(), b.claim()) })
}
