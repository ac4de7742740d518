package screening

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/cmd/eval/rig"
)

//go:embed logic_v2.py
var peerScript string

const (
	// peerThreshold is the score from which yente, the service around logic-v2, calls a result a match.
	peerThreshold = 0.7
	// peerCandidates is the number of entries that logic-v2 gets from each of two searches for a stranger.
	peerCandidates = 3
)

func peerEnvironment() *rig.Python {
	return &rig.Python{Name: "nomenklatura", Packages: []string{"nomenklatura==4.17.4", "followthemoney==4.11.2", "rigour==2.6.1"}}
}

// peerJob is the input of logic_v2.py.
type peerJob struct {
	Entries []party     `json:"entries"`
	Queries []peerQuery `json:"queries"`
	indexes map[*list.Entry]int
}

type peerQuery struct {
	Party      party `json:"party"`
	Candidates []int `json:"candidates"`
}

// party is an entry or a customer in FollowTheMoney's terms.
type party struct {
	Schema     string              `json:"schema"`
	Properties map[string][]string `json:"properties"`
}

func newParty(kind list.Kind, names []list.Name, births []list.Date, nationalities []string) party {
	p := party{Schema: map[list.Kind]string{list.Person: "Person", list.Organisation: "Company"}[kind], Properties: map[string][]string{}}
	add := func(property, value string) { p.Properties[property] = append(p.Properties[property], value) }
	for _, n := range names {
		if surname, given, ok := strings.Cut(n.Text, ", "); ok && kind == list.Person {
			n.Text = given + " " + surname // as OpenSanctions writes OFAC's names
		}
		if n.Weak {
			add("weakAlias", n.Text)
		} else {
			add("name", n.Text)
		}
	}
	if kind != list.Person {
		return p
	}
	for _, b := range births {
		for year := b.Year; year <= max(b.Year, b.Until); year++ {
			add("birthDate", list.Date{Year: year, Month: b.Month, Day: b.Day}.String())
		}
	}
	for _, n := range nationalities {
		add("nationality", strings.ToLower(n))
	}
	return p
}

// add adds a query with the entries to score it against. logic-v2 scores pairs and has no search of its own.
func (j *peerJob) add(q *match.Query, candidates []*list.Entry) {
	one := peerQuery{Party: newParty(q.Kind, []list.Name{{Text: q.Names[0]}}, q.Births, q.Nationalities), Candidates: []int{}}
	for _, e := range candidates {
		i, known := j.indexes[e]
		if !known {
			i, j.indexes[e] = len(j.Entries), len(j.Entries)
			j.Entries = append(j.Entries, newParty(e.Kind, e.Names, e.Births, e.Nationalities))
		}
		one.Candidates = append(one.Candidates, i)
	}
	j.Queries = append(j.Queries, one)
}

// run returns the best score of each query.
func (j *peerJob) run(ctx context.Context, interpreter string) (scores []float64, err error) {
	f, err := os.CreateTemp("", "eval-screening-*.json")
	if err != nil {
		return nil, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if err := json.NewEncoder(f).Encode(j); err != nil {
		return nil, err
	}
	out, err := rig.Output(ctx, interpreter, "-c", peerScript, f.Name())
	if err == nil {
		err = json.Unmarshal(out, &scores)
	}
	if err != nil {
		return nil, fmt.Errorf("logic-v2: %w", err)
	}
	if len(scores) != len(j.Queries) {
		return nil, fmt.Errorf("logic-v2 scored %d of %d queries", len(scores), len(j.Queries))
	}
	return scores, nil
}
