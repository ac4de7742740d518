package screening_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/testtier"
)

// realLists is the folder of the evaluation data that has the subfolders ofac and un.
const realLists = "../../../../shared/data/lists"

func readRealList(t *testing.T, name string) match.List {
	paths, err := filepath.Glob(filepath.Join(realLists, name, "*"))
	must(t, err)
	var files []list.File
	for _, path := range paths {
		files = append(files, list.File{Name: filepath.Base(path), Open: func(context.Context) (io.ReadCloser, error) { return os.Open(path) }})
	}
	l, err := list.Read(t.Context(), files...)
	must(t, err)
	return match.List{ID: name, Entries: l.Entries}
}

// TestGroupsOfRealLists searches for each person of the UN's list by name, and logs which other hits share that
// person's group. A hit with the same full date of birth is taken to be the same person.
func TestGroupsOfRealLists(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	if _, err := os.Stat(realLists); err != nil {
		t.Skipf("needs the evaluation data (cmd/eval/README.md): %v", err)
	}
	lists, entries := []match.List{readRealList(t, "ofac"), readRealList(t, "un")}, map[[2]string]*list.Entry{}
	for _, l := range lists {
		for i := range l.Entries {
			entries[[2]string{l.ID, l.Entries[i].ID}] = &l.Entries[i]
		}
	}
	index, err := match.New(t.Context(), lists)
	must(t, err)
	var persons, others, grouped, sameDay, sameDayGrouped int
	for _, e := range lists[1].Entries {
		if e.Kind != list.Person {
			continue
		}
		persons++
		found, err := index.Search(t.Context(), match.Query{Names: []string{e.Names[0].Text}, Kind: list.Person})
		must(t, err)
		hits := []screening.Hit{{List: "un", Entry: e.ID, EntrySummary: screening.Summarise(&e)}}
		for _, h := range found {
			if h.List != "un" || h.Entry != e.ID {
				hits = append(hits, screening.Hit{List: h.List, Entry: h.Entry, EntrySummary: screening.Summarise(entries[[2]string{h.List, h.Entry}])})
			}
		}
		screening.GroupHits(hits)
		for _, h := range hits[1:] {
			others++
			day := slices.ContainsFunc(h.Births, func(b string) bool { return strings.Count(b, "-") == 2 && slices.Contains(hits[0].Births, b) })
			if day {
				sameDay++
			}
			switch {
			case h.Group != hits[0].Group:
			case day:
				grouped, sameDayGrouped = grouped+1, sameDayGrouped+1
			default:
				grouped++
				t.Logf("%s %v | %s %s %v", hits[0].Name, hits[0].Births, h.List, h.Name, h.Births)
			}
		}
	}
	t.Logf("%d persons, %d other hits, %d grouped; of %d with the same date of birth, %d grouped", persons, others, grouped, sameDay, sameDayGrouped)
	if sameDayGrouped*2 < sameDay {
		t.Error("most hits of one person are not grouped")
	}
}
