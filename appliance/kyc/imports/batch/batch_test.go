package batch_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

type policies struct{ required []string }

func (p *policies) Screening(string) (screening.Settings, error) {
	return screening.Settings{Required: p.required}, nil
}

func (*policies) HitTriage(_, _ string) (*command.Triage, error) {
	return &command.Triage{Priority: 1, Desk: state.QueueCompliance}, nil
}

type bank struct {
	*kyctest.Cluster
	t        *testing.T
	policies *policies
	lists    *screening.Service
	batch    *batch.Service
	officer  access.Caller
}

func newBank(t *testing.T) *bank {
	b := &bank{Cluster: kyctest.New(t), t: t, policies: &policies{}, officer: kyctest.Caller(kyctest.Bank, "clara", access.Compliance)}
	s := b.Store
	b.lists = screening.New(screening.Config{
		Backend:  s.Backend,
		Blobs:    s.Blobs,
		Copies:   s.Copies,
		Policies: b.policies,
		Results:  s,
		Leading:  func() bool { return true },
	})
	b.batch = batch.New(b.people())
	t.Cleanup(b.lists.Drop)
	return b
}

func (b *bank) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// activate puts a list into force and rescreens everybody.
func (b *bank) activate(name string, rows ...string) {
	b.t.Helper()
	up, err := b.lists.NewUpload(b.officer)
	b.must(err)
	b.must(up.Add(b.t.Context(), name+".csv", strings.NewReader("id,type,name,birth_date\n"+strings.Join(rows, "\n")+"\n")))
	l, err := up.Import(b.t.Context(), name, nil, nil)
	b.must(err)
	_, err = b.lists.Activate(b.t.Context(), b.officer, name, l.Waiting.Id, nil)
	b.must(err)
	b.must(b.lists.Walks.Finish(b.t.Context(), b.lists.RescreeningJobs))
}

func (b *bank) run(text string, monitor bool, w io.Writer) error {
	run, err := b.batch.Read(b.t.Context(), b.officer, "customers.csv", strings.NewReader(text))
	if err != nil {
		return err
	}
	defer run.Close()
	if err := run.Parse(b.t.Context(), batch.Options{Monitor: monitor}); err != nil {
		return err
	}
	if err := run.Start(b.t.Context()); err != nil {
		return err
	}
	return run.Write(b.t.Context(), w)
}

// screen returns the rows of the result, by column.
func (b *bank) screen(text string, monitor bool) (rows []map[string]string) {
	b.t.Helper()
	var out bytes.Buffer
	b.must(b.run(text, monitor, &out))
	text, marked := strings.CutPrefix(out.String(), "\ufeff")
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	require.NoError(b.t, err)
	require.True(b.t, marked, "marked")
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, cell := range line {
			row[lines[0][i]] = cell
		}
		rows = append(rows, row)
	}
	return rows
}

func (b *bank) want(rows []map[string]string, column string, want ...string) {
	b.t.Helper()
	var got []string
	for _, row := range rows {
		got = append(got, row[column])
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("%s is %q, want %q", column, got, want)
	}
}

func (b *bank) sessions() (all []*command.Session) {
	b.t.Helper()
	b.must(b.Store.State.View(func(v *state.View) (err error) { all, err = v.Sessions(kyctest.Bank, "", 1<<20); return err }))
	return all
}

func (b *bank) wantStates(rows []map[string]string, want ...string) {
	b.t.Helper()
	for _, s := range b.sessions() {
		for _, row := range rows {
			if row["subject"] == s.Subject {
				row["state"] = s.State
			}
		}
	}
	b.want(rows, "state", want...)
	findings, err := b.Store.State.Check(b.t.Context(), nil, nil)
	if err != nil || len(findings) > 0 {
		b.t.Errorf("the check finds %v, %v", findings, err)
	}
}

const (
	listed    = "w-1,person,Viktor Drazenovic Kolobanov,1961-03-14"
	customers = "reference,name,birth_date\nc-1,Viktor Drazenovic Kolobanov,1961-03-14\nc-2,Annelie Sundqvist Barkhuizen,1980-05-20\n" +
		"c-3,Zanzibar Quartz Shipping Ltd,\n"
)

func TestScreeningStoresNobody(t *testing.T) {
	b := newBank(t)
	b.want(b.screen(customers, false), "result", "not screened", "not screened", "not screened")
	b.activate("watch", listed, "w-2,organisation,Zanzibar Quartz Shipping Ltd,")
	rows := b.screen(customers, false)
	b.want(rows, "result", "alert", "clear", "alert")
	b.want(rows, "entry", "w-1", "", "w-2")
	b.want(rows, "remaining", "2", "1", "0")
	b.policies.required = []string{"un"}
	b.want(b.screen(customers, false), "result", "alert", "not screened", "alert")
	if all := b.sessions(); len(all) > 0 {
		t.Errorf("stored %v", all)
	}
}

func TestFormulasStayText(t *testing.T) {
	b := newBank(t)
	b.activate("watch", "=w1,organisation,@Zanzibar Quartz Shipping Ltd,")
	rows := b.screen("reference,name\n+1,=SUM(A1)\n-2,@Zanzibar Quartz Shipping Ltd\n", false)
	b.want(rows, "reference", "'+1", "'-2")
	b.want(rows, "name", "'=SUM(A1)", "'@Zanzibar Quartz Shipping Ltd")
	b.want(rows, "entry", "", "'=w1")
	b.want(rows, "listed_name", "", "'@Zanzibar Quartz Shipping Ltd")
}

func TestRefusedFileStoresNothing(t *testing.T) {
	b := newBank(t)
	for _, last := range []string{"c-4,,\n", "c-1,Somebody Else,\n"} {
		err := b.run(customers+last, true, io.Discard)
		if kyctest.WantProblem(t, err, problem.BadDocument); !strings.Contains(err.Error(), "line 5") || len(b.sessions()) > 0 {
			t.Errorf("%q: %v, with %d sessions", last, err, len(b.sessions()))
		}
	}
}

func TestMonitoring(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	rows := b.screen(customers, true)
	b.want(rows, "monitoring", "started", "started", "started")
	b.wantStates(rows, state.InReview, state.Monitored, state.Monitored)

	again := b.screen(strings.Replace(customers, "Annelie Sundqvist", "Annelie Thorvaldsen", 1), true)
	b.want(again, "monitoring", "unchanged", "updated", "unchanged")
	if b.want(again, "case", rows[0]["case"], "", ""); rows[0]["case"] == "" || len(b.sessions()) != 3 {
		t.Errorf("case %q, %d sessions", rows[0]["case"], len(b.sessions()))
	}

	b.activate("second", "s-1,organisation,Zanzibar Quartz Shipping Ltd,")
	b.wantStates(rows, state.InReview, state.Monitored, state.InReview)
	_, err := b.batch.End(t.Context(), b.officer, rows[1]["subject"])
	b.must(err)
	b.activate("third", "t-1,person,Annelie Thorvaldsen Barkhuizen,1980-05-20")
	b.wantStates(rows, state.InReview, state.Unmonitored, state.InReview)

	b.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: rows[0]["subject"], Reason: "error"})
	b.want(b.screen("reference,name,birth_date\nc-2,Annelie Thorvaldsen Barkhuizen,1980-05-20\n", true), "monitoring", "started")
	b.wantStates(rows, state.Erased, state.InReview, state.InReview)
}

// failingWriter fails after its first write.
type failingWriter struct{ writes int }

func (w *failingWriter) Write(b []byte) (int, error) {
	if w.writes++; w.writes > 1 {
		return 0, io.ErrClosedPipe
	}
	return len(b), nil
}

// The rows have no reference, repeat each other, and have more alerts than one command has room for events.
func TestInterruptedRunIsResumed(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	text := "name,birth_date,passport\nAnna Berg,,\nAnna Berg,,\n"
	for i := range 600 {
		text += fmt.Sprintf("%s,1961-03-14,P%d\n", map[bool]string{true: "Viktor Drazenovic Kolobanov", false: "Otto Lindqvist"}[i < 40], i)
	}
	if err := b.run(text, true, &failingWriter{}); !errors.Is(err, io.ErrClosedPipe) || len(b.sessions()) == 601 {
		t.Fatalf("%v, with %d sessions", err, len(b.sessions()))
	}
	rows, all := b.screen(text, true), b.sessions()
	open := slices.DeleteFunc(slices.Clone(all), func(s *command.Session) bool { return s.State != state.InReview })
	if len(rows) != 602 || len(all) != 601 || len(open) != 40 || rows[2]["monitoring"] != "unchanged" || rows[601]["monitoring"] != "started" {
		t.Errorf("%d rows, %d records, %d in review; %v", len(rows), len(all), len(open), rows[601])
	}
}

func TestRetentionWaitsForTheEnd(t *testing.T) {
	b := newBank(t)
	periods := &command.Periods{Pictures: 60, Templates: 60, Results: 60}
	b.Advance(48 * time.Hour) // the cooling-off period of the credentials
	b.Do(command.Type_SET_RETENTION, kyctest.Bank, &command.SetRetention{Periods: periods})
	event := &command.Event{Action: "config.approve", Result: "ok"}
	_, err := b.Store.Propose(t.Context(), kyctest.Caller(kyctest.Bank, kyctest.Bank), command.Type_SET_RETENTION,
		&command.SetRetention{Periods: periods, Approve: true}, nil, event)
	b.must(err)
	rows := b.screen(customers+"c-4,Otto Lindqvist,\n", true)
	for _, i := range []int{1, 3} {
		_, err = b.batch.End(t.Context(), b.officer, rows[i]["subject"])
		b.must(err)
	}
	b.Do(command.Type_SET_RELATIONSHIP, kyctest.Bank,
		&command.SetRelationship{Subject: rows[2]["subject"], Relationship: state.RelationshipEnded, SinceNs: b.Now().UnixNano()})
	b.Do(command.Type_SET_HOLD, kyctest.Bank, &command.SetHold{Hold: &command.Hold{Tenant: kyctest.Bank, Object: rows[3]["subject"], Reason: []byte("x")}})
	b.Advance(6 * 365 * 24 * time.Hour)
	for range 10 {
		b.Advance(12 * time.Hour)
		b.Do(command.Type_TICK, "", &command.Tick{})
	}
	b.wantStates(rows, state.Monitored, state.Erased, state.Erased, state.Unmonitored)
}

// judge claims a case and records a true match of its first alert.
func (b *bank) judge(row map[string]string) {
	b.t.Helper()
	session := id.WithKind(id.Session, row["case"])
	reviews := review.New(b.people())
	_, err := reviews.Claim(b.t.Context(), b.officer, row["case"], nil)
	b.must(err)
	found, err := reviews.ScreeningResult(b.t.Context(), kyctest.Bank, session)
	b.must(err)
	b.must(b.lists.Record(b.t.Context(), b.officer,
		screening.Verdict{Subject: row["subject"], Session: session, Hits: found.OpenAlerts(), Judgement: screening.Same}, nil))
}

func (b *bank) wantText(row map[string]string, column, want string) {
	b.t.Helper()
	if !strings.Contains(row[column], want) {
		b.t.Errorf("%s is %q, want %q in it", column, row[column], want)
	}
}

func TestAnotherNameHidesNothing(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	first := b.screen(customers, true)
	const slipped = "reference,name\nc-1,Harmless Name\nc-2,Totally Different\nc-3,Zanzibar Quartz Ltd\n"
	for _, monitor := range []bool{false, true} {
		rows := b.screen(slipped, monitor)
		b.want(rows, "result", "alert", "clear", "clear")
		b.want(rows, "name_differs", "yes", "yes", "")
	}
	b.want(b.screen(slipped, true), "monitoring", "unchanged", "unchanged", "unchanged")
	b.activate("second", "s-1,person,Annelie Sundqvist Barkhuizen,1980-05-20")
	b.wantStates(first, state.InReview, state.InReview, state.Monitored)
}

func TestVerifiedAndMonitoredShareOneCase(t *testing.T) {
	b := newBank(t)
	subject := b.screen("reference,name\nc-1,Harmless Name\n", true)[0]["subject"]
	u, row, err := b.Store.Subject(kyctest.Bank, subject)
	b.must(err)
	session := b.Store.NewID(id.Session)
	b.Do(command.Type_CREATE_SESSION, kyctest.Bank, &command.CreateSession{Subject: row, Session: &command.Session{Id: session, Tenant: kyctest.Bank,
		Kind: "identity", CreatedNs: 1, ExpiresNs: b.Now().Add(time.Hour).UnixNano(), TtlNs: int64(time.Hour)}})
	b.Submit(session)
	result := &command.Result{Session: session}
	result.Summary, err = records.SealJSON(u, records.Place("results", "summary", session), records.Decision{Outcome: state.Approved})
	b.must(err)
	result.Detail, err = records.SealJSON(u, records.Place("results", "detail", session), records.Detail{})
	b.must(err)
	identity, err := screening.SealIdentities(u, session, records.Identity{Name: "Viktor Drazenovic Kolobanov", Birth: "1961-03-14"}.Query())
	b.must(err)
	b.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved, Result: result, Identity: identity})

	b.activate("watch", listed)
	rows := b.screen("reference,name\nc-1,Harmless Name\n", false)
	b.want(rows, "result", "alert")
	b.want(rows, "case", state.CaseID(session))
	rows = b.screen("reference,name,birth_date\nc-1,Viktor Drazenovic Kolobanov,1961-03-14\n", true)
	queue, err := review.New(b.people()).Queue(t.Context(), b.officer, review.Query{All: true, Limit: 9})
	if b.must(err); len(queue.Cases) != 1 {
		t.Fatalf("%d cases", len(queue.Cases))
	}
	b.want(rows, "case", queue.Cases[0].ID)
}

func TestTrueMatchOutlastsManySpellings(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	b.Do(command.Type_ADD_WEBHOOK, kyctest.Bank, &command.AddWebhook{Webhook: &command.Webhook{Id: "whk_a", Tenant: kyctest.Bank,
		Url: "https://bank.example/", Secrets: []*command.Secret{{Sealed: []byte("x")}}}})
	b.screen("reference,name\nc-1,Otto Lindqvist\n", true)
	row := b.screen(customers, true)[0]
	b.judge(row)
	reviews := review.New(b.people())
	_, err := reviews.Decide(t.Context(), b.officer, row["case"], review.Decision{Outcome: state.Approved, Reason: "same_person"}, nil)
	kyctest.WantProblem(t, err, problem.BadValue)
	_, err = reviews.Decide(t.Context(), b.officer, row["case"], review.Decision{Outcome: state.Rejected, Reason: "listed"}, nil)
	b.must(err)
	for i := range 21 {
		row = b.screen(fmt.Sprintf("reference,name\nc-1,Otto %cnders Lindqvist\n", 'A'+i), true)[0]
		b.wantText(row, "result", "alert")
	}
	b.wantText(row, "note", "an old one is left out")

	b.NewDecidedSession(state.Approved, nil) // shows that the webhook works
	b.must(b.Store.State.View(func(v *state.View) error {
		events, err := v.Outbox(kyctest.Bank, "whk_a", 0, 9)
		if len(events) != 1 {
			t.Errorf("the webhook gets %d events, want only the verification's", len(events))
		}
		return err
	}))
}

func TestAcceptedMatchSaysSo(t *testing.T) {
	b := newBank(t)
	up, err := b.lists.NewUpload(b.officer)
	b.must(err)
	b.must(up.Add(t.Context(), "peps.csv", strings.NewReader("id,type,name,birth_date,category\n"+listed+",pep\n")))
	l, err := up.Import(t.Context(), "peps", nil, nil)
	b.must(err)
	_, err = b.lists.Activate(t.Context(), b.officer, "peps", l.Waiting.Id, nil)
	b.must(err)
	b.Advance(48 * time.Hour) // the cooling-off period of the credentials
	row := b.screen(customers, true)[0]
	b.judge(row)
	reviews := review.New(b.people())
	for _, who := range []access.Caller{b.officer, kyctest.Caller(kyctest.Bank, kyctest.Bank, access.Compliance)} {
		_, err = reviews.Claim(t.Context(), who, row["case"], nil)
		b.must(err)
		_, err = reviews.Decide(t.Context(), who, row["case"], review.Decision{Outcome: state.Approved, Reason: "match_accepted", Diligence: "Salary"}, nil)
		b.must(err)
	}
	row = b.screen(customers, false)[0]
	b.wantText(row, "result", "clear")
	b.wantText(row, "note", "accepted with enhanced due diligence")
}

func TestPartsOfARowAreScreened(t *testing.T) {
	b := newBank(t)
	b.activate("watch", "w-1,person,Viktor Kolobanov,1961-03-14", "w-2,organisation,Zanzibar Quartz Shipping Ltd,")
	for _, text := range []string{"Anna Berg and Viktor Kolobanov,1990-02-03,", "Viktor & Anna Kolobanov,,", "Viktor Kolobanov (deceased),,",
		"Estate of Viktor Kolobanov,,", "Anna Berg c/o Viktor Kolobanov,,", "Viktor Kolobanov,1900-01-01,", "Viktor Kolobanov,1970-01-01,",
		"Anna Berg,,Zanzibar Quartz Shipping Ltd"} {
		row := b.screen("name,dob,company\n"+text+"\n", false)[0]
		assert.Equal(t, "alert", row["result"], "%s: row[result]", text)
		assert.NotEmpty(t, row["note"], "%s: row[note]", text)
	}
	rows := b.screen("name,branch\nOtto Lindqvist and Annelie Barkhuizen,Ulm\n", true)
	b.wantText(rows[0], "file_note", `column "branch" was ignored`)
	b.wantText(rows[0], "file_note", "no column reference")
	b.activate("second", "s-1,person,Annelie Barkhuizen,")
	b.wantStates(rows, state.InReview)
}

// No row is clear while a listed name stands in it, whatever its column is called.
func TestOtherNameColumns(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	rows := b.screen("name,Joint Holder,Beneficial owner,contact,street\n"+
		"Anna Berg,Viktor Drazenovic Kolobanov,,,\n"+
		"Anna Berg,no,Viktor Drazenovic Kolobanov,,\n"+
		"Anna Berg,,,Viktor Drazenovic Kolobanov,\n"+
		"Anna Berg,Otto Berg,,Annelie Barkhuizen,Harbour Road 7\n", false)
	b.want(rows, "result", "alert", "alert", "not screened", "clear")
	b.wantText(rows[2], "note", "contact")
	for file, want := range map[string]string{
		"name,director first name,director last name\nAnna Berg,Viktor Drazenovic,Kolobanov":                               "alert",
		"name,UBO surname,UBO given name,spouse surname,spouse given name\nAnna Berg,Lind,Eva,Kolobanov,Viktor Drazenovic": "alert",
		"name,contact first name,contact last name\nAnna Berg,Viktor Drazenovic,Kolobanov":                                 "not screened",
		"name,ubo_fname,city,ubo_lname\nAnna Berg,Viktor Drazenovic,Linz,Kolobanov":                                        "alert",
		"name,maiden name\n\"Berg, Viktor Drazenovic\",Kolobanov":                                                          "not screened",
		"first name,last name,née\nViktor Drazenovic,Berg,Kolobanov":                                                       "not screened",
		"name,mailing name\nAnna Berg,Viktor Drazenovic Kolobanov":                                                         "not screened",
		"name,maiden name\nViktor Drazenovic Berg,Kolobanov":                                                               "not screened",
		"name,maiden name,director first name,director last name\nAnna Berg,Lind,Otto,Berg":                                "clear",
	} {
		if row := b.screen(file+"\n", false)[0]; row["result"] != want {
			t.Errorf("%s: %v, want %s", file, row, want)
		}
	}
}

func TestWalletIsAnIdentifier(t *testing.T) {
	const wallet = "1Q2TWHE3GMdB6BZKafqwxXtWAWgFt5Jvm3"
	b := newBank(t)
	up, err := b.lists.NewUpload(b.officer)
	b.must(err)
	b.must(up.Add(t.Context(), "watch.csv", strings.NewReader("id,type,name,wallet\nw-1,person,Viktor Kolobanov,"+wallet+"\n")))
	l, err := up.Import(t.Context(), "watch", nil, nil)
	b.must(err)
	_, err = b.lists.Activate(t.Context(), b.officer, "watch", l.Waiting.Id, nil)
	b.must(err)
	b.want(b.screen("name,wallet address\nAnna Berg,"+wallet+"\nAnna Berg,"+wallet[:30]+"zzzz\n"+
		"Anna Berg,XBT "+wallet+"\nAnna Berg,ethereum:"+wallet+"@1\n", false),
		"result", "alert", "clear", "alert", "alert")
}

func TestNearHitIsShown(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	rows := b.screen("name,dob\nViktor Kolobanov,1991-07-22\nOtto Lindqvist,\n", false)
	b.want(rows, "result", "clear", "clear")
	b.want(rows, "near_entry", "w-1", "")
}

func (b *bank) people() *standing.Service {
	return &standing.Service{Store: b.Store, Screening: b.lists, Faces: noSelfies{}}
}

// noSelfies stands in for the pictures, which these sessions lack.
type noSelfies struct{ standing.Selfies }

func (noSelfies) SelfieOf(context.Context, *command.Session) (*faces.Probe, error) { return nil, nil }

func TestFileCannotReplaceAnIdentity(t *testing.T) {
	b := newBank(t)
	b.activate("watch", listed)
	for _, step := range []struct{ row, want string }{
		{"c-1,Otto Lindquist,1960-01-02", "Otto Lindquist"},
		{"c-1,Otto Lindqvist,1960-01-02", "Otto Lindqvist"},
		{"c-1,Ieva Berzins,1989-02-01", "Otto Lindqvist"},
		{"c-2,Ieva Berzins,1989-02-01", "Ieva Berzins"},
		{"c-2,Ieva Berzins Tomas Li,1995-02-10", "Ieva Berzins Tomas Li"},
		{"c-2,Tomas Li,1995-02-10", "Ieva Berzins Tomas Li"},
	} {
		row := b.screen("reference,name,birth_date\n"+step.row+"\n", true)[0]
		label, err := b.Store.Label(kyctest.Bank, row["subject"], "")
		b.must(err)
		assert.Equal(t, step.want, label.Name, "name after the row %q", step.row)
	}
}
