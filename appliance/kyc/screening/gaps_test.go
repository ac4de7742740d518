package screening_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

const day = 24 * time.Hour

// ofacSet returns OFAC's CSV files for the entries from 1 to last, each with an alias, except those delisted.
func ofacSet(last int, delisted ...int) map[string][]byte {
	var sdn, alt []byte
	gone := map[int]bool{}
	for _, n := range delisted {
		gone[n] = true
	}
	for n := 1; n <= last; n++ {
		if !gone[n] {
			sdn = fmt.Appendf(sdn, "%d,\"SPECIMEN %d\",-0- ,\"UTOPIA\"%s\r\n", n, n, strings.Repeat(",-0- ", 8))
			alt = fmt.Appendf(alt, "%d,%d,\"aka\",\"SAMPLE %d\",-0- \r\n", n, n, n)
		}
	}
	return map[string][]byte{"sdn.csv": append(sdn, 0x1a), "alt.csv": append(alt, 0x1a)}
}

// An incomplete set is reported before and after its activation, on every node.
func TestIncompleteSet(t *testing.T) {
	whole := ofacSet(100)
	sdn, alt := whole["sdn.csv"], whole["alt.csv"]
	before := func(entry string) []byte { return alt[:bytes.Index(alt, []byte("\n"+entry+","))+1] }
	unmarked := func(b []byte) []byte { return b[:len(b)-1] }
	long := bytes.Replace(sdn, []byte("-0- \r\n"), []byte(strings.Repeat("x", 1000)+"\r\n"), 1)
	w := founded(t)
	for name, c := range map[string]struct {
		files map[string][]byte
		says  string
	}{
		"whole":         {whole, ""},
		"saved-again":   {map[string][]byte{"sdn.csv": unmarked(sdn), "alt.csv": before("98")}, ""},
		"no-aliases":    {map[string][]byte{"sdn.csv": sdn}, "(alt.csv or cons_alt.csv) is missing"},
		"cut-late":      {map[string][]byte{"sdn.csv": sdn, "alt.csv": before("100")}, "alt.csv seems to be cut"},
		"cut-unmarked":  {map[string][]byte{"sdn.csv": unmarked(sdn), "alt.csv": before("51")}, "the last 50 of 100 entries"},
		"no-comments":   {map[string][]byte{"sdn.csv": long, "alt.csv": alt}, "1 of the entries"},
		"with-comments": {map[string][]byte{"sdn.csv": long, "alt.csv": alt, "sdn_comments.csv": []byte("1,\"more\"\r\n")}, ""},
	} {
		l := w.activated(bank, name, c.files)
		for _, node := range []*screening.Service{w.lists, w.lists, w.service()} {
			if got := strings.Join(node.Warnings(t.Context(), bank, l.Active), "\n"); !strings.Contains(got, c.says) || (got == "") != (c.says == "") {
				t.Errorf("%s: %q, want %q", name, got, c.says)
			}
		}
	}
}

// Importing the same files every day keeps a list available, but does not hide the age of its content.
func TestOutdated(t *testing.T) {
	w := founded(t)
	published := w.Now().Add(-80 * day).UTC().Format(time.DateOnly)
	un := map[string][]byte{"un.xml": bytes.Replace(file(t, "un.xml"), []byte("2026-11-20"), []byte(published), 1)}
	cons := map[string][]byte{"cons_prim.csv": ofacSet(10)["sdn.csv"], "cons_alt.csv": ofacSet(10)["alt.csv"]}
	all := []map[string][]byte{un, ofacSet(100), cons, {"own.csv": file(t, "own.csv")}}
	for _, files := range all {
		w.activated(bank, "", files)
	}
	after := func(d time.Duration, want ...string) {
		t.Helper()
		w.Advance(d)
		for _, files := range all {
			_, err := w.deliver(officer(bank, "a"), "", files)
			must(t, err)
		}
		var got []string
		for _, one := range w.lists.OutdatedLists() {
			got = append(got, strings.Fields(one)[0])
		}
		if why, err := w.lists.NotScreened(bank); fmt.Sprint(got) != fmt.Sprint(want) || why != "" || err != nil {
			t.Errorf("outdated are %v, want %v; not screened: %q, %v", got, want, why, err)
		}
	}
	after(8 * day)
	after(3*day, "un")
	after(20*day, "ofac-sdn", "un")
	all[1] = ofacSet(101)
	w.activated(bank, "", all[1])
	after(0, "un")
	after(335*day, "ofac-consolidated", "ofac-sdn", "un")
}

// Older content needs four eyes although the files have no date and lose less than a tenth. Daily updates do not.
func TestGoingBack(t *testing.T) {
	w := founded(t)
	a := officer(bank, "a")
	activate := func(files map[string][]byte) (*command.List, error) {
		w.Advance(day)
		l, err := w.deliver(a, "", files)
		must(t, err)
		return w.lists.Activate(t.Context(), a, l.Name, l.Waiting.Id, nil)
	}
	var l *command.List
	var err error
	for _, daily := range []map[string][]byte{ofacSet(200), ofacSet(201), ofacSet(201, 7, 8, 9), ofacSet(204, 7, 8, 9),
		ofacSet(204, 7, 8, 9, 204), ofacSet(205)} {
		l, err = activate(daily)
		must(t, err)
	}
	_, err = activate(ofacSet(202)) // never seen, but it lacks the newest entries
	kyctest.WantProblem(t, err, problem.SecondPerson)
	if _, err := w.lists.Undo(t.Context(), a, l.Name, l.Active.Id, nil); !errors.Is(err, screening.ErrUndoProposed) {
		t.Errorf("an undo that drops the newest listings: %v", err)
	}
	_, err = activate(ofacSet(204, 7, 8, 9)) // it lacks only one of the newest, but was active before
	kyctest.WantProblem(t, err, problem.SecondPerson)
	l = w.activated(bank, "", ofacSet(202))
	got := w.lists.Warnings(t.Context(), bank, l.Active)
	require.Len(t, got, 1, "Warnings")
	assert.Contains(t, got[0], "older")
}

func TestNotScreened(t *testing.T) {
	w := founded(t)
	want := func(why string) {
		t.Helper()
		r, _, err := w.lists.ScreenName(t.Context(), officer(bank, "a"), screening.NameRequest{Name: "Nobody Atall"}, nil)
		must(t, err)
		if got, err := w.lists.NotScreened(bank); got != why || err != nil || r.Missing != why {
			t.Errorf("%q, %v; a screening says %q; want %q", got, err, r.Missing, why)
		}
	}
	want(screening.NoList)
	w.activated(bank, "", ofacSet(10))
	want("")
	w.settings.Required = []string{"un"}
	want("the list un is not in force")
}

// The forecast compares the real customers, however few, and counts the cases that rescreening then opens.
func TestForecast(t *testing.T) {
	w := founded(t)
	c := officer(bank, "a")
	own := fmt.Sprintf("%sp-3,person,Otto Specimen,,,,,,,,2001-01-01\n", file(t, "own.csv"))
	l, err := w.deliver(c, "own", map[string][]byte{"own.csv": []byte(own)})
	must(t, err)
	want := func(is screening.Forecast) {
		t.Helper()
		if f, err := w.lists.Forecast(t.Context(), c, l.Name); err != nil || *f != is {
			t.Errorf("%+v, %v, want %+v", f, err, is)
		}
	}
	want(screening.Forecast{Complete: true})
	w.customer("1", &match.Query{Names: []string{"Otto Specimen"}}) // that entry has expired
	want(screening.Forecast{Complete: true, Compared: 1})
	q := anna()
	w.customer("2", &q)
	w.NewDecidedSession(state.InReview, &command.Triage{Priority: 1, Desk: state.QueueCompliance}) // also Anna, with an open case
	want(screening.Forecast{Complete: true, Compared: 3, Alerts: 2, Cases: 1})
	_, err = w.lists.Activate(t.Context(), c, l.Name, l.Waiting.Id, nil)
	must(t, err)
	must(t, w.lists.Rescreen(t.Context()))
	must(t, w.Store.State.View(func(v *state.View) error {
		for session, want := range map[string]bool{"ses_1": false, "ses_2": true} {
			if _, err := v.Case(bank, session); (err == nil) != want {
				t.Errorf("the case of %s after the activation: %v", session, err)
			}
		}
		return nil
	}))
}

// With many sessions, the forecast begins with a sample and covers all of them later.
func TestForecastOfMany(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	w := founded(t)
	c, q := officer(bank, "a"), anna()
	add := func() { w.customer(strings.TrimPrefix(w.Store.NewID(id.Session), "ses_"), &q) }
	add()
	w.Advance(time.Second)
	for range 10_240 { // as many as are compared at once
		w.CreateSession(w.Store.NewID(id.Subject), w.Store.NewID(id.Session))
	}
	w.Advance(time.Second)
	add()
	w.Advance(time.Hour) // all sessions now lie before the second sampled page
	l, err := w.deliver(c, "own", map[string][]byte{"own.csv": file(t, "own.csv")})
	must(t, err)
	for _, want := range []screening.Forecast{{Compared: 1, Alerts: 1, Cases: 1}, {Complete: true, Compared: 2, Alerts: 2, Cases: 2}} {
		if f, err := w.lists.Forecast(t.Context(), c, l.Name); err != nil || *f != want {
			t.Errorf("%+v, %v, want %+v", f, err, want)
		}
		w.Advance(time.Hour)
		must(t, w.lists.CompleteForecasts(t.Context()))
	}
}

func TestOwnListEndsTheStopOnlyWithTwo(t *testing.T) {
	w := founded(t)
	a := officer(bank, "a")
	_, err := w.Store.Propose(t.Context(), a, command.Type_GO_LIVE, &command.GoLive{}, nil, proposal.Event(a, audit.TenantLive, "tenant", bank))
	must(t, err)
	activate := func(name, rows string) error {
		l, err := w.deliver(a, name, map[string][]byte{"own.csv": []byte("id,name,category\n" + rows)})
		must(t, err)
		_, err = w.lists.Activate(t.Context(), a, l.Name, l.Waiting.Id, nil)
		return err
	}

	require.NoError(t, activate("peps", "1,Otto Specimen,pep\n"), "a list without sanctions")
	assert.ErrorContains(t, activate("invented", "1,Otto Specimen,sanctions\n"), "your only sanctions list")
	assert.ErrorContains(t, activate("peps", "1,Otto Specimen,pep\n2,Anna Sample,sanctions\n"), "your only sanctions list")

	w.activated(bank, "", ofacSet(10))
	assert.NoError(t, activate("beside", "1,Otto Specimen,sanctions\n"), "beside a publisher's list")
}
