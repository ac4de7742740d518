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
	if err := w.lists.Rescreen(t.Context()); err == nil {
		t.Error("the skipped customer is not reported")
	}
	got := w.states("a", "b", "c")
	assert.Equal(t, "review approved review ", got, "states")
	assert.Zero(t, w.repeat("own").FinishedNs, "repeat.FinishedNs")
	if got := w.lists.DescribeStalls(); !strings.Contains(got, "own of "+bank) || !strings.Contains(got, "ses_b") {
		t.Errorf("Stalled() = %q", got)
	}
	refusing = false
	must(t, w.lists.Rescreen(t.Context()))
	if r := w.repeat("own"); w.states("b") != "review " || r.FinishedNs == 0 || r.Compared != 3 || r.Raised != 3 || w.lists.DescribeStalls() != "" {
		t.Errorf("after the retry: %v, %q", r, w.lists.DescribeStalls())
	}
}

// Rescreening counts as stalled once it has been failing for a minute.
func TestRescreeningStalls(t *testing.T) {
	w := founded(t)
	w.customer("a", called("Otto Specimen"))
	w.listOf("p-1,person,Otto Specimen\n")
	down := errors.New("no quorum")
	w.intercept(func(*command.RepeatScreening) (*command.Answer, error) { return nil, down })
	for _, stalled := range []bool{false, true} {
		if err := w.lists.Rescreen(t.Context()); !errors.Is(err, down) || (w.lists.DescribeStalls() != "") != stalled {
			t.Errorf("%v, Stalled() = %q", err, w.lists.DescribeStalls())
		}
		w.Advance(time.Minute)
	}
	down = nil
	must(t, w.lists.Rescreen(t.Context()))
	if got := w.lists.DescribeStalls(); got != "" || w.states("a") != "review " {
		t.Errorf("after the recovery, Stalled() = %q", got)
	}
}

// Hits are batched only from version 5, and withdrawals never.
func TestRescreeningBatches(t *testing.T) {
	for version, batch := range map[uint32]int{4: 1, 5: 3} {
		w := foundedAt(t, version)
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
		if got := w.states("a", "b", "c"); raised != batch || withdrawn != 1 || got != "approved approved approved " {
			t.Errorf("version %d: up to %d hits and %d withdrawals in one entry; %s", version, raised, withdrawn, got)
		}
	}
}
