package screening_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const missedList = "id,type,name,category\n" +
	"p-1,person,Petronella Quastenflosser,pep\np-2,person,Ottokar Zwiebelfisch,\np-3,person,Kunigunde Wolpertinger,\np-4,person,Baldur Rasselbock,\n"

// upgraded returns a cluster whose customers a to d are on its list without an alert, because an earlier matcher has compared them.
func upgraded(t *testing.T) *world {
	w := founded(t)
	l := w.activated(bank, "own", map[string][]byte{"own.csv": []byte(missedList)})
	w.Do(command.Type_REPEAT_SCREENING, bank, &command.RepeatScreening{List: "own", Version: l.Active.Id, Finished: true})
	for i, name := range []string{"Petronella Quastenflosser", "Ottokar Zwiebelfisch", "Kunigunde Wolpertinger", "Baldur Rasselbock", "Maria Mustermann"} {
		w.customer(string(rune('a'+i)), called(name))
	}
	return w
}

// rescreenFully lets the leader take a turn, and checks the stage and the customers a to e.
func (w *world) rescreenFully(stage screening.Stage, states string) screening.FullRescreening {
	w.t.Helper()
	must(w.t, w.lists.RescreenFully(w.t.Context()))
	f, err := w.lists.FullRescreening(w.t.Context(), officer(bank, "a"))
	must(w.t, err)
	if got := strings.TrimSpace(w.states("a", "b", "c", "d", "e")); f.Stage() != stage || got != states {
		w.t.Fatalf("%s with %s, want %s with %s: %v", f.Stage(), got, stage, states, f.FullRescreening)
	}
	return f
}

func (w *world) control(action string, maxOpen int) {
	w.t.Helper()
	_, err := w.lists.ControlFullRescreening(w.t.Context(), officer(bank, "a"), screening.RescreeningControl{Action: action, MaxOpen: &maxOpen}, nil)
	must(w.t, err)
}

func (w *world) caseOf(id string) (c *command.Case) {
	w.t.Helper()
	must(w.t, w.Store.State.View(func(v *state.View) (err error) { c, err = v.Case(bank, "ses_"+id); return err }))
	return c
}

func (w *world) eraseCustomer(id string) {
	w.Do(command.Type_ERASE_SUBJECT, bank, &command.EraseSubject{Subject: "sub_" + id})
}

const allApproved = "approved approved approved approved approved"

func TestFullRescreeningKeepsItsPace(t *testing.T) {
	w := upgraded(t)
	f := w.rescreenFully(screening.Due, allApproved)
	var counts string
	for _, c := range f.Preview.Counts {
		counts += fmt.Sprintln(c.List, c.Category, c.Alerts, c.Customers)
	}
	assert.EqualValues(t, 5, f.Preview.Compared, "Preview.Compared")
	assert.EqualValues(t, 4, f.Preview.Cases, "Preview.Cases")
	assert.Equal(t, "own own 3 3\nown pep 1 1\n", counts, "counts")
	w.eraseCustomer("b") // after the plan was made
	w.eraseCustomer("d")
	w.control(state.StartRescreening, 1)
	w.rescreenFully(screening.Running, "approved erased review erased approved") // the PEP waits
	c := w.caseOf("c")
	assert.EqualValues(t, 2, c.Triage.Priority, "Triage.Priority")
	assert.Equal(t, 5*24*time.Hour, time.Duration(c.DueNs-c.OpenedNs), "DueNs - OpenedNs")
	assert.Equal(t, state.QueueCompliance, c.Desk, "Desk")

	w.lists = w.service() // another leader
	f = w.rescreenFully(screening.Running, "approved erased review erased approved")
	assert.Equal(t, 1, f.OpenCases, "OpenCases")
	assert.EqualValues(t, 1, f.Waiting, "Waiting")
	assert.EqualValues(t, 4, f.Preview.Cases, "Preview.Cases")
	w.control(state.PauseRescreening, 1)
	w.eraseCustomer("c") // frees its place
	w.rescreenFully(screening.Paused, "approved erased erased erased approved")
	w.control(state.StartRescreening, 1)
	f = w.rescreenFully(screening.Finished, "review erased erased erased approved")
	assert.EqualValues(t, 2, f.Alerts, "Alerts")
	assert.EqualValues(t, 2, f.Cases, "Cases")

	w.customer("f", called("Ottokar Zwiebelfisch"))
	w.lists = w.service()
	w.rescreenFully(screening.Finished, "review erased erased erased approved")
	if got := w.states("f"); got != "approved " {
		t.Errorf("it ran again: %s", got)
	}
	_, err := w.lists.ControlFullRescreening(t.Context(), officer(bank, "a"), screening.RescreeningControl{Action: state.StartRescreening}, nil)
	kyctest.WantProblem(t, err, problem.Busy)
}

func TestFullRescreeningCannotBeForgotten(t *testing.T) {
	w := upgraded(t)
	w.rescreenFully(screening.Due, allApproved)
	notes, err := w.lists.FullRescreeningNotes("")
	require.NoError(t, err)
	require.Len(t, notes, 1, "notes")
	assert.Contains(t, notes[0], "by itself at 2026-11-23 09:00")
	if notes, err := w.lists.FullRescreeningNotes(other); err != nil || len(notes) != 0 {
		t.Errorf("another tenant sees %q, %v", notes, err)
	}
	w.Advance(state.RescreeningGrace - time.Second)
	w.rescreenFully(screening.Due, allApproved)
	w.Advance(time.Second)
	w.rescreenFully(screening.Finished, "review review review review approved")

	w = upgraded(t)
	w.control(state.PauseRescreening, 1)
	w.rescreenFully(screening.Paused, allApproved)
	w.Advance(state.RescreeningGrace)
	w.rescreenFully(screening.Paused, allApproved)
	detail, err := w.lists.DescribeLongPause()
	require.NoError(t, err)
	assert.Contains(t, detail, bank)
}

// False positives and the alerts of a verification are not raised again, but a true match that is not accepted is.
func TestFullRescreeningKeepsEarlierWork(t *testing.T) {
	w := upgraded(t)
	hitOf := func(name string) *screening.Result { return w.search(w.lists, bank, "", *called(name)) }
	w.screened = map[string]*screening.Result{"ses_a": hitOf("Petronella Quastenflosser"), "ses_b": hitOf("Ottokar Zwiebelfisch")}
	for subject, j := range map[string][2]string{"sub_c": {"Kunigunde Wolpertinger", screening.Other}, "sub_d": {"Baldur Rasselbock", screening.Same}} {
		h := hitOf(j[0]).Hits[0]
		e, err := w.lists.Entry(t.Context(), officer(bank, "a"), h.List, h.Entry)
		must(t, err)
		w.Do(command.Type_JUDGE_HIT, bank, &command.JudgeHit{Subject: subject, List: h.List, Entry: h.Entry,
			Judgement: &command.Judgement{Sum: e.Sum[:], Same: j[1] == screening.Same}})
	}
	w.control(state.StartRescreening, 5)
	w.rescreenFully(screening.Finished, "approved approved approved review approved")
}

// A new entry is raised at once, whatever the full rescreening does, and makes one of its cases urgent.
func TestNewListOvertakesFullRescreening(t *testing.T) {
	w := upgraded(t)
	w.control(state.StartRescreening, 3)
	w.rescreenFully(screening.Running, "approved review review review approved")
	w.control(state.PauseRescreening, 3)
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte(missedList + "p-5,person,Maria Mustermann,\np-6,person,Baldur Rasselbock,\n")})
	must(t, w.lists.Rescreen(t.Context()))
	w.rescreenFully(screening.Paused, "approved review review review review")
	assert.EqualValues(t, 1, w.caseOf("d").Triage.Priority, "Triage.Priority")
}

// A monitored customer is rescreened, and a person with two sessions takes one place of the pace.
func TestFullRescreeningCountsPeople(t *testing.T) {
	w := upgraded(t)
	tenant, err := w.Store.TenantKey(bank)
	must(t, err)
	monitor := func(session string, u *keys.Subject, row *command.Subject) {
		identity, err := screening.SealIdentities(u, session, *called("Ottokar Zwiebelfisch"))
		must(t, err)
		w.Do(command.Type_MONITOR_CUSTOMERS, bank, &command.MonitorCustomers{Reason: screening.HitReason,
			Screened:  &command.Screened{Versions: []string{w.repeat("own").Version}},
			Customers: []*command.MonitoredCustomer{{Subject: row, Session: session, Identity: identity}}})
	}
	u, wrapped, err := tenant.NewSubject("sub_m")
	must(t, err)
	monitor("ses_m", u, &command.Subject{Id: "sub_m", Key: wrapped, Reference: sum("m")})
	u, _, err = w.Store.Subject(bank, "sub_b")
	must(t, err)
	monitor("ses_b2", u, &command.Subject{Id: "sub_b"})

	w.control(state.StartRescreening, 5)
	f := w.rescreenFully(screening.Finished, "review review review review approved")
	got := w.states("m", "b2")
	assert.Equal(t, "review review ", got, "states")
	assert.EqualValues(t, 7, f.Preview.Compared, "%s: Preview.Compared", got)
	assert.EqualValues(t, 5, f.Preview.Cases, "%s: Preview.Cases", got)
	assert.EqualValues(t, 5, f.Cases, "%s: Cases", got)
}

func TestNewTenantNeedsNoFullRescreening(t *testing.T) {
	w := founded(t)
	for _, id := range []string{"a", "b", "c", "d", "e"} {
		w.customer(id, called("Maria Mustermann"))
	}
	w.rescreenFully(screening.NotNeeded, allApproved)
	for _, rows := range []string{missedList, missedList + "p-5,person,Otto Specimen,\n"} {
		w.activated(bank, "own", map[string][]byte{"own.csv": []byte(rows)})
		w.rescreenFully(screening.NotNeeded, allApproved)
		must(t, w.lists.Rescreen(t.Context()))
		w.rescreenFully(screening.NotNeeded, allApproved)
	}
}

// A customer who cannot be read blocks only the end, and raises the alarm.
func TestFullRescreeningSkipsUnreadableCustomer(t *testing.T) {
	w := upgraded(t)
	w.CreateSession("sub_0", "ses_0")
	w.Submit("ses_0")
	w.Do(command.Type_COMPLETE, bank, &command.Complete{Session: "ses_0", Attempt: 1, Outcome: state.Approved, Result: &command.Result{Session: "ses_0"},
		Identity: []byte("damaged")})
	w.control(state.StartRescreening, 10)
	require.ErrorContains(t, w.lists.RescreenFully(t.Context()), "ses_0")
	assert.Equal(t, "review review review review approved ", w.states("a", "b", "c", "d", "e"), "the other customers")
	w.eraseCustomer("0")
	w.Advance(time.Hour)
	w.rescreenFully(screening.Finished, "review review review review approved")
}
