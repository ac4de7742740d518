package testbed

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// slowest is the lowest link rate. Below it a TLS handshake times out.
	slowest = 1 << 10
	// burstMin holds a few packets of 1,500 bytes; tbf drops what is larger
	// than its burst (tc-tbf(8)).
	burstMin = 8 << 10
	// queue is the longest queueing delay before packets are dropped, as in a small switch.
	queue = 400 * time.Millisecond
)

// Slow limits the link of a machine to rate bytes a second, at least 1,024, in both directions.
func (l *Bed) Slow(ctx context.Context, m *Machine, rate int64) (*Fault, error) {
	if rate < slowest {
		return nil, fmt.Errorf("%w: a link of %d bytes a second", ErrConfig, rate)
	}
	burst := max(burstMin, rate/100)
	limit := burst + int64(float64(rate)*queue.Seconds())
	shape := []string{"tbf", "rate", fmt.Sprint(rate*8, "bit"), "burst", fmt.Sprint(burst), "limit", fmt.Sprint(limit)}
	ends := [][]string{{"-n", l.router, "qdisc", "", "dev", m.Name, "root"}, {"-n", m.namespace, "qdisc", "", "dev", "eth0", "root"}}
	tc := func(ctx context.Context, do string, end int, more ...string) error {
		args := append([]string(nil), ends[end]...)
		args[3] = do
		_, err := command(ctx, "", "tc", append(args, more...)...)
		return err
	}
	return l.begin("slow link", m.Name, fmt.Sprint(rate, " B/s"), SlowLink, "link "+m.Name, func() (func() error, error) {
		if err := tc(ctx, "add", 0, shape...); err != nil {
			return nil, err
		}
		if err := tc(ctx, "add", 1, shape...); err != nil {
			return nil, errors.Join(err, tc(context.Background(), "del", 0))
		}
		left := [2]bool{true, true}
		return func() error { // a retry repeats only the end that failed
			var errs [2]error
			for i := range left {
				if left[i] {
					errs[i] = tc(context.Background(), "del", i)
					left[i] = errs[i] != nil
				}
			}
			return errors.Join(errs[:]...)
		}, nil
	})
}
