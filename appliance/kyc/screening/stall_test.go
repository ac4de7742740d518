package screening_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// interceptor shows each REPEAT_SCREENING to check before the state applies it. A non-nil
// answer or error from check is returned instead.
type interceptor struct {
	*world
	check func(*command.RepeatScreening) (*command.Answer, error)
}

func (i interceptor) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	if c.Type == command.Type_REPEAT_SCREENING {
		p := &command.RepeatScreening{}
		must(i.t, proto.Unmarshal(c.Payload, p))
		if a, err := i.check(p); a != nil || err != nil {
			return a, err
		}
	}
	return i.world.Propose(ctx, c)
}

func (w *world) intercept(check func(*command.RepeatScreening) (*command.Answer, error)) {
	w.lists.Proposer.Cluster = interceptor{w, check}
}

func (w *world) listOf(rows string) {
	w.t.Helper()
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte("id,type,name\n" + rows)})
}

func called(name string) *match.Query { return &match.Query{Names: []string{name}} }

// Entries whose ids the audit log or the state would refuse are screened, raised and judged.
func TestOddEntryIDs(t *testing.T) {
	w := founded(t)
	w.customer("otto", called("Otto Specimen"))
	ids := []string{"p-1", "\u202ap-1\u202c", "p-1\x01", strings.Repeat("x", 256), strings.Repeat("x", 257),
		strings.Repeat("x", 17000), strings.Repeat("𝔵", 65)}
	w.listOf(strings.Join(ids, ",person,Otto Specimen\n") + ",person,Otto Specimen\n")
	must(t, w.lists.Rescreen(t.Context()))
	got := w.repeat("own")
	assert.Equal(t, len(ids), int(got.Raised), "Raised")
	assert.NotZero(t, got.FinishedNs, "FinishedNs")
	r, _, err := w.lists.ScreenName(t.Context(), officer(bank, "a"), screening.NameRequest{Name: "Otto Specimen"}, nil)
	must(t, err)
	assert.Len(t, r.Hits, len(ids), "Hits")
	assert.True(t, slices.ContainsFunc(r.Hits, func(h screening.Hit) bool { return h.Entry == "p-1" }), "want a match in Hits: %+v", r.Hits)
	for i := range r.Hits {
		must(t, w.lists.Judge(t.Context(), officer(bank, "a"), "sub_otto", &r.Hits[i], screening.Other, nil))
	}
}

// A hit that the state refuses holds up no other customer, is reported, and is retried.
func TestRescreeningSkipsRefusedHit(t *testing.T) {
	w := founded(t)
	for _, id := range []string{"a", "b", "c"} {
		w.customer(id, called("Otto Specimen"))
	}
	w.listOf("p-1,person,Otto Specimen\n")
	refusing := true
	w.intercept(func(p *command.RepeatScreening) (*command.Answer, error) {
		if refusing && slices.ContainsFunc(p.Raised, func(h *command.Raised) bool { return h.Session == "ses_b" }) {
			return &command.Answer{Refusal: string(state.LeafRefused)}, nil
		}
		return nil, nil
	})
	assert.ErrorContains(t, w.lists.Rescreen(t.Context()), "ses_b", "the skipped customer is reported")
	got := w.states("a", "b", "c")
	assert.Equal(t, "review approved review ", got, "states")
	assert.Zero(t, w.repeat("own").FinishedNs, "repeat.FinishedNs")
	refusing = false
	must(t, w.lists.Rescreen(t.Context()))
	if r := w.repeat("own"); w.states("b") != "review " || r.FinishedNs == 0 || r.Compared != 3 || r.Raised != 3 {
		t.Errorf("after the retry: %v, want a finished run with 3 customers and 3 hits", r)
	}
}

// Rescreening counts as stalled once it has been failing for a minute, or is overdue.
func TestRescreeningStalls(t *testing.T) {
	w := founded(t)
	w.customer("a", called("Otto Specimen"))
	w.listOf("p-1,person,Otto Specimen\n")
	job := w.jobs()[0]
	late := walk.Status{Key: job.Key, Since: job.Since, Deadline: job.Since.Add(job.Within), Done: 3, Total: 9}
	failing := late
	failing.Failure, failing.FailingSince = errors.New("no quorum"), job.Since

	describe := func(j walk.Status, after time.Duration) string {
		return screening.DescribeStalls([]walk.Status{j}, job.Since.Add(after))
	}
	assert.Empty(t, describe(late, 3*time.Hour), "before the deadline")
	assert.Equal(t, "a listing on the list own of "+bank+" is 5 h old, and has not reached every customer: 3 of 9 done", describe(late, 5*time.Hour))
	assert.Empty(t, describe(failing, time.Second), "just after a failure")
	assert.Contains(t, describe(failing, time.Minute), "no quorum")
}

// Hits are batched, and withdrawals are not.
func TestRescreeningBatches(t *testing.T) {
	w := founded(t)
	for _, id := range []string{"a", "b", "c"} {
		w.customer(id, called("Otto Specimen"))
	}
	var raised, withdrawn int
	w.intercept(func(p *command.RepeatScreening) (*command.Answer, error) {
		raised, withdrawn = max(raised, len(p.Raised)), max(withdrawn, len(p.Withdrawn))
		return nil, nil
	})
	for _, name := range []string{"Otto Specimen", "Xenia Simkute"} {
		w.listOf("p-1,person," + name + "\n")
		must(t, w.lists.Rescreen(t.Context()))
	}
	assert.Equal(t, 3, raised, "hits in one entry")
	assert.Equal(t, 1, withdrawn, "withdrawals in one entry")
	assert.Equal(t, "approved approved approved ", w.states("a", "b", "c"), "states")
}
