package archiver

import (
	"context"
	"sync"
)

// uploads lets a writer's tasks share a slow link: none cuts off an upload, and no two send the same picture at once.
type uploads struct {
	flushing chan struct{} // holds a value while a flush runs
	active   sync.Map      // for each picture that is being sent, a channel that is closed afterwards
}

func newUploads() *uploads { return &uploads{flushing: make(chan struct{}, 1)} }

// flush runs write after the previous flush, and waits for both for at most flushTimeout. A write that has begun goes on
// after that, because a large picture would otherwise start again with every piece of the log.
func (u *uploads) flush(ctx context.Context, write func()) {
	patience, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()

	select {
	case u.flushing <- struct{}{}:
	case <-patience.Done():
		return
	}
	go func() {
		write()
		<-u.flushing
		cancel()
	}()
	<-patience.Done()
}

// wait returns when no flush runs.
func (u *uploads) wait() {
	u.flushing <- struct{}{}
	<-u.flushing
}

// claim waits until no other task sends a picture. The caller may then send it, and calls release.
func (u *uploads) claim(ctx context.Context, name string) (release func(), err error) {
	ended := make(chan struct{})
	for ctx.Err() == nil {
		other, taken := u.active.LoadOrStore(name, ended)
		if !taken {
			return func() {
				u.active.Delete(name)
				close(ended)
			}, nil
		}

		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}
