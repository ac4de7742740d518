package screening_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// customerCount is more than the first round of a run passes.
const customerCount = 40

// addCustomers adds customers 00 to 39, of whom the first and the last have names of their own.
func (w *world) addCustomers() {
	for i := range customerCount {
		name := "Berta Musterfrau"
		switch i {
		case 0:
			name = "Otto Specimen"
		case customerCount - 1:
			name = "Xenia Simkute"
		}
		w.customer(fmt.Sprintf("%02d", i), called(name))
	}
}

func (w *world) jobs() []walk.Job {
	w.t.Helper()
	jobs, err := w.lists.RescreeningJobs()
	must(w.t, err)
	return jobs
}

func (w *world) do(j walk.Job) error { return w.lists.Walks.Do(w.t.Context(), j) }

// interrupt runs a job until it has stored its first round, like a leader that then dies.
func (w *world) interrupt(j walk.Job) {
	w.t.Helper()
	gone, isStored := errors.New("no longer the leader"), false
	w.intercept(func(p *command.RepeatScreening) (*command.Answer, error) {
		if isStored {
			return nil, gone
		}
		isStored = p.After != ""
		return nil, nil
	})
	require.ErrorIs(w.t, w.do(j), gone)
	w.intercept(func(*command.RepeatScreening) (*command.Answer, error) { return nil, nil })
	w.lists = w.service()
}

const (
	otto    = "p-1,person,Otto Specimen\n"
	xenia   = "p-2,person,Xenia Simkute\n"
	unknown = "p-3,person,Quirin Zwetschke\n"
	another = "p-4,person,Yolanda Przybylla\n"
)

func TestNewVersionKeepsProgress(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	w.listOf(xenia)
	w.interrupt(w.jobs()[0])
	passed := w.jobs()[0].Done
	require.NotZero(t, passed, "the stored progress")

	w.listOf(xenia + otto)
	w.interrupt(w.jobs()[1])
	w.listOf(xenia + otto + unknown) // it deletes the version that tells which entry the second run has
	jobs := w.jobs()
	require.Len(t, jobs, 3, "runs")
	assert.Equal(t, passed, jobs[0].Done, "the progress of the first run")
	assert.EqualValues(t, customerCount, jobs[0].Total, "its total")

	must(t, w.do(jobs[1]))
	assert.Equal(t, "review approved ", w.states("00", "39"), "after the second run, which does not wait for the first")
	must(t, w.do(jobs[2]))
	assert.Zero(t, state.RescreenedNs(&command.List{Repeat: w.repeat("own")}), "the list's date, while its first run goes on")
	must(t, w.do(jobs[0]))
	assert.Equal(t, "review review ", w.states("00", "39"), "after all runs")
	assert.Empty(t, w.jobs(), "runs at the end")
}

// However many versions arrive before their runs begin, no entry is forgotten.
func TestManyVersionsLoseNoEntry(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	rows := unknown
	w.listOf(rows)
	must(t, w.lists.Rescreen(t.Context()))
	for day := range 20 {
		rows += map[int]string{1: otto, 9: xenia}[day] + fmt.Sprintf("d-%d,person,Ulf Jochum\n", day)
		w.listOf(rows)
	}
	assert.Len(t, w.jobs(), 16, "runs")
	must(t, w.lists.Rescreen(t.Context()))
	assert.Equal(t, "review approved review ", w.states("00", "01", "39"), "states")
}

// An entry that is missing for a day still reaches the customers whom a run has passed meanwhile.
func TestReturningEntryReachesEverybody(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	w.listOf(unknown + another + xenia)
	w.interrupt(w.jobs()[0])
	w.listOf(unknown + another)
	must(t, w.do(w.jobs()[0]))
	w.listOf(unknown + another + xenia)
	must(t, w.lists.Rescreen(t.Context()))
	assert.Equal(t, "review ", w.states("39"), "state")
}

// A party who gets a new id is not approved between the run that withdraws the old one and the run that raises the new one.
func TestRenumberedPartyStaysInReview(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	w.listOf(unknown + another + otto)
	must(t, w.lists.Rescreen(t.Context()))
	w.listOf(unknown + another + otto + xenia)
	w.listOf(unknown + another + xenia + "p-9,person,Otto Specimen\n")
	must(t, w.do(w.jobs()[0]))
	assert.Equal(t, "review ", w.states("00"), "state after the earlier run")
}

func TestSanctionsGoFirst(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	const rows = "id,type,name,category\np-1,person,Otto Specimen,PEP\np-2,person,Xenia Simkute,sanctions\n"
	w.activated(bank, "mixed", map[string][]byte{"own.csv": []byte(rows)})
	require.Equal(t, walk.Urgent, w.jobs()[0].Priority, "the first part")
	must(t, w.do(w.jobs()[0]))
	assert.Equal(t, "approved review ", w.states("00", "39"), "after the sanctions")

	require.Equal(t, walk.Normal, w.jobs()[0].Priority, "the second part")
	must(t, w.do(w.jobs()[0]))
	assert.Equal(t, "review review ", w.states("00", "39"), "after the rest")
}

func TestProgressCommitsWithItsAlerts(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	w.listOf(otto)
	w.intercept(func(p *command.RepeatScreening) (*command.Answer, error) {
		if p.After != "" && w.states("00") == "approved " {
			assert.Len(t, p.Raised, 1, "hits in the command that passes the listed customer")
		}
		return nil, nil
	})
	must(t, w.lists.Rescreen(t.Context()))
	assert.Equal(t, "review ", w.states("00"), "state")
}

// otherNodes serves the shares of a node that works and of one that is down.
type otherNodes struct {
	working *screening.Service
	served  []int // the statuses of its answers
}

func (n *otherNodes) Others() []string { return []string{"down", "working"} }

func (n *otherNodes) Do(node string, r *http.Request) (*http.Response, error) {
	if node == "down" {
		return nil, errors.New("no route")
	}
	answer := httptest.NewRecorder()
	n.working.ServeShare(answer, r)
	n.served = append(n.served, answer.Code)
	return answer.Result(), nil
}

func TestOtherNodesTakeShares(t *testing.T) {
	w := founded(t)
	w.addCustomers()
	w.customer("20x", called("Otto Specimen")) // in the share of the node that is down
	w.listOf(otto + xenia)
	others := &otherNodes{working: w.service()}
	_, _, err := others.working.ScreenName(t.Context(), officer(bank, "a"), screening.NameRequest{Name: "Ulf Jochum"}, nil) // it loads the list
	must(t, err)

	w.lists.Peers = others
	must(t, w.lists.Rescreen(t.Context()))
	assert.True(t, slices.Contains(others.served, http.StatusOK), "want a share that was taken: %v", others.served)
	assert.Equal(t, strings.Repeat("review ", 3), w.states("00", "20x", "39"), "the listed customers of the three shares")
	assert.EqualValues(t, customerCount+1, w.repeat("own").Compared, "customers compared")
}
