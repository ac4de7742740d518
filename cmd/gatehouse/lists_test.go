package main_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
)

// A bank keeps a list of its own, by commands of the real program.
func TestListsOfANode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "officer", "compliance")
	s.createClient(t, "second", "compliance")
	o := s.runAs(t, "officer", "screen", "Utopia Trading")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "compared with nothing")
	file := filepath.Join(t.TempDir(), "Watch list.csv")
	write := func(rows string) {
		require.NoError(t, os.WriteFile(file, []byte("id,type,name\n"+rows), 0o600))
	}
	write("w-1,organisation,Utopia Trading\nw-2,pet,Rex\n")
	o = s.runAs(t, "officer", "lists", "import", file)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "Watch list.csv, line 3")
	write("w-1,organisation,Utopia Trading\n")
	o = s.runAs(t, "officer", "lists", "import", file)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "1 added, 0 changed, 0 removed")
	assert.Contains(t, o.stdout, "gatehouse lists activate watch-list lst_")
	assert.Contains(t, o.stdout, "w-1 | organisation | Utopia Trading")
	l := runJSON[api.ScreeningList](t, s, "officer", "lists", "show", "watch-list")
	assert.Len(t, *l.Changes, 1, "Changes")
	runJSON[api.ScreeningList](t, s, "officer", "lists", "activate", "watch-list")
	o = s.runAs(t, "officer", "lists", "activate", "watch-list")
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "no version is pending")
	o = s.runAs(t, "officer", "lists", "status")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "entries: 1, names: 1")
	o = s.runAs(t, "officer", "screen", "UTOPIA  TRADING", "--kind", "company", "--born", "23.11.1962", "--nationality", "VEN")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "watch-list w-1")
	assert.Contains(t, o.stdout, "ALERT")
	o = s.runAs(t, "officer", "screen", "Utopia Insurance")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "Weaker candidates")
	o = s.runAs(t, "officer", "screen", "Utopia Insurance", "--threshold", "0.5")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "ALERT")
	o = s.runAs(t, "officer", "screen", "--document", "C01X00T47")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "0 alerts")
	o = s.runAs(t, "officer", "lists", "undo", "watch-list")
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "gatehouse approvals approve prp_")
	o = s.runAs(t, "officer", "lists", "status")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "confirms it with: gatehouse lists undo watch-list lst_")
	runJSON[api.ScreeningList](t, s, "second", "lists", "undo", "watch-list")
	runJSON[api.ScreeningList](t, s, "officer", "lists", "remove", "watch-list")
	o = s.runAs(t, "officer", "lists", "status")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "no screening lists")

	file = filepath.Join(t.TempDir(), "un.xml")
	old := `<CONSOLIDATED_LIST dateGenerated="` + time.Now().AddDate(-1, 0, 0).Format(time.RFC3339) + `"><ENTITIES><ENTITY><DATAID>1</DATAID>` +
		`<REFERENCE_NUMBER>UTe.001</REFERENCE_NUMBER><FIRST_NAME>Utopia Trading</FIRST_NAME></ENTITY></ENTITIES></CONSOLIDATED_LIST>`
	require.NoError(t, os.WriteFile(file, []byte(old), 0o600))
	runJSON[api.ScreeningList](t, s, "officer", "lists", "import", file)
	runJSON[api.ScreeningList](t, s, "officer", "lists", "activate", "un")
	o = s.runAs(t, "officer", "lists", "status")
	assert.Equal(t, 1, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "OUTDATED")
	assert.Contains(t, o.stdout, "it was published")
	s.stop(t)
}

// A bank imports and screens files with headers of its own, and changes single entries.
func TestFilesAsBanksHaveThem(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "officer", "compliance")
	file := filepath.Join(t.TempDir(), "watch.csv")
	write := func(rows string) {
		require.NoError(t, os.WriteFile(file, []byte("CUST_NAME,BIRTH_DT\n"+rows), 0o600))
	}
	run := func(code int, says string, args ...string) {
		t.Helper()
		o := s.runAs(t, "officer", args...)
		assert.Equal(t, code, o.code, "%v: exit code: %+v", args, o)
		assert.Contains(t, o.stdout+o.stderr, says, "%v", args)
	}
	mapped := []string{"lists", "import", file, "--column", "CUST_NAME=name", "--column", "BIRTH_DT=birth_date"}
	write(strings.Repeat("Anna Berg,soon\n", 2000))
	run(3, `the columns are "cust_name", "birth_dt"`, "lists", "import", file)
	run(3, "watch.csv:200:1: the birth_date", mapped...)
	write("Viktor Kolobanov,1962\n")
	run(0, "1 added", mapped...)
	run(0, "2 added", "lists", "add-entry", "watch", "--id", "p-1", "--name", "Anna Lindt")
	run(0, "3 added", "lists", "add-entry", "watch", "--id", "p-2", "--name", "Otto Berg")
	run(0, "2 added", "lists", "remove-entry", "watch", "p-2")
	run(0, "2 added", "lists", "change-entry", "watch", "p-1", "--reason", "Fraud")
	run(0, "entries: 2", "lists", "activate", "watch")
	run(0, "Reason: Fraud", "lists", "show", "watch", "p-1")
	run(0, "Viktor Kolobanov; 1962", "lists", "entries", "watch")
	run(0, "cas_", "customers", "screen", file, "--out", file+".out", "--monitor", "--column", "CUST_NAME=name")
	s.stop(t)
}

// All nodes return the same hits and scores, including one that was down during the import, and after the
// importing node is gone.
func TestNodesScreenAlike(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := startCluster(t, binary)
	first, away := c.nodes[0], c.nodes[2]
	first.createClient(t, "officer", "compliance")
	away.stop(t)
	file := filepath.Join(t.TempDir(), "watch.csv")
	rows := "id,type,name\nw-1,person,Anna Maria Eriksson\nw-2,person,Анна Мария Эрикссон\nw-3,person,Anna Maria Ericsson\nw-4,person,Erika Mustermann\n"
	require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
	runJSON[api.ScreeningList](t, first, "officer", "lists", "import", file)
	runJSON[api.ScreeningList](t, first, "officer", "lists", "activate", "watch")
	hits := func(s *testNode) []api.ScreeningHit {
		t.Helper()
		found, err := retry(t.Context(), func() (*api.Screening, error) {
			return c.branch[s].Screen(t.Context(), "", api.ScreeningRequest{Name: "Eriksson, Anna Maria"})
		})
		require.NoError(t, err)
		require.Nil(t, found.Missing, "found.Missing")
		require.GreaterOrEqual(t, len(found.Hits), 2, "length of found.Hits")
		return found.Hits
	}
	want := hits(first)
	first.stop(t)
	away.start(t)
	for _, s := range c.nodes[1:] {
		assert.Equal(t, want, hits(s), "hits")
	}
}
