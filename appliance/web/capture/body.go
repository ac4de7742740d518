package capture

import (
	"errors"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/problem"
)

const (
	// A body may pause for bodyPause, and must average bodyRate bytes per second after that. The rate is 64
	// kbit/s, which even EDGE exceeds.
	bodyPause = 30 * time.Second
	bodyRate  = 8 << 10
	// bufferedTimeout limits the whole of a body that is held in memory, so that a slow one cannot keep its share of the budget.
	bufferedTimeout = 3 * time.Minute
	// answerTimeout is the time for the work and the response, once the body has arrived.
	answerTimeout = 2 * time.Minute
	// maxBuffered bounds the bytes that all requests together hold in memory: the frames of a step, and encrypted
	// uploads. It fits about 150 typical steps. Other pictures are streamed.
	maxBuffered = 128 << 20
)

// body gives a request's body its deadlines, and makes its errors sticky. After a truncated body, net/http returns
// io.EOF, which would make the part look complete.
type body struct {
	io.ReadCloser
	control    *http.ResponseController
	begun      time.Time
	n          int64
	err        error
	isBuffered bool // bufferedTimeout applies
}

func (b *body) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	until := time.Now().Add(bodyPause)
	if paced := b.begun.Add(bodyPause + time.Duration(b.n/bodyRate)*time.Second); paced.Before(until) {
		until = paced
	}
	end := b.begun.Add(bufferedTimeout)
	isLast := b.isBuffered && end.Before(until)
	if isLast {
		until = end
	}
	b.setDeadlines(until, until.Add(answerTimeout))
	n, err = b.ReadCloser.Read(p)
	b.n += int64(n)
	switch {
	case err == nil:
	case err == io.EOF:
		b.setDeadlines(time.Time{}, time.Now().Add(answerTimeout)) // with HTTP/1.1, a read deadline would cancel the handler
		b.err = err
	case errors.Is(err, os.ErrDeadlineExceeded) && isLast:
		b.err = problem.New(problem.TooSlow, "the body took more than %v: send a smaller picture", bufferedTimeout)
	case errors.Is(err, os.ErrDeadlineExceeded):
		b.err = problem.New(problem.TooSlow, "the body paused for %v, or arrived at less than 64 kbit/s", bodyPause)
	default:
		b.err = problem.New(problem.TooSlow, "the body was cut off")
	}
	return n, b.err
}

func (b *body) setDeadlines(read, write time.Time) {
	// Setting a deadline fails only on a closed connection, which the next read or write reports.
	_, _ = b.control.SetReadDeadline(read), b.control.SetWriteDeadline(write)
}

// budget counts the bytes that requests hold in memory.
type budget struct{ used atomic.Int64 }

// claim is one request's share of the budget. It grows as bytes arrive, so that announcing a large body holds nothing.
type claim struct {
	budget *budget
	held   int64
}

// readAll reads what is named by what, and refuses it as soon as it exceeds most bytes or the budget.
func (c *claim) readAll(r io.Reader, what string, most int) ([]byte, error) {
	return readAtMost(claimedReader{r, c}, what, most)
}

func readAtMost(r io.Reader, what string, most int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(most)+1))
	if err == nil && len(data) > most {
		err = problem.New(problem.TooLarge, "%s has more than %d bytes", what, most)
	}
	return data, err
}

func (c *claim) release() {
	c.budget.used.Add(-c.held)
	c.held = 0
}

type claimedReader struct {
	io.Reader
	claim *claim
}

func (r claimedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.claim.held += int64(n)
	if r.claim.budget.used.Add(int64(n)) > maxBuffered {
		return n, problem.New(problem.Overloaded, "too many uploads are in progress")
	}
	return n, err
}
