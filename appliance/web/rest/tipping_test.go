package rest_test

import (
	"archive/zip"
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// incidental matches what differs between any two sessions: ids, times, durations, the nonce and the size of the audit log.
var incidental = regexp.MustCompile(`[a-z]{3}_[0-9a-z]{26}|\d{4}-\d\d-\d\dT[0-9:.]+Z|` +
	`"(timings_ms|audit)":\{[^}]*\}|"ms":[0-9.e-]+,?|"chip_nonce":"[^"]*"|id: W/"\w+"`)

// finding matches the signals, reasons and texts of screening.
var finding = regexp.MustCompile(`screening\.(no_hit|hit|sanctions|history)|list_changed|names somebody`)

// operatorsView returns what each route that names a session answers to an operator, in each API version.
func (c *branchOffice) operatorsView(s *appliancetest.Response) (all []string) {
	c.Helper()
	paths := []string{"GET /v1/sessions", "GET /v1/sessions?subject_ref=K-1", "GET /v1/sessions?outcome=review"}
	for _, r := range access.Routes() {
		if slices.Contains(r.Roles, access.Operator) && strings.Contains(r.Path, "{session}") {
			paths = append(paths, r.Method+" "+strings.NewReplacer("{session}", s.Text(c, "id"), "{slot}", "selfie").Replace(r.Path))
		}
	}
	client := *c.branch
	client.NoVersion = true
	for _, version := range [][]string{{"Gatehouse-Version: 2"}, {"Gatehouse-Version: 3"}} {
		for _, one := range paths {
			method, path, _ := strings.Cut(one, " ")
			a, err := client.Send(client.Request(c, method, path, nil, append(version, "Purpose: verification")...))
			require.NoError(c, err)
			all = append(all, incidental.ReplaceAllString(strings.Join(version, "")+" "+one+" "+string(a.Body), ""))
		}
	}
	return all
}

// customersCopy returns the data copy of a subject.
func (c *branchOffice) customersCopy(subject string) string {
	c.Helper()
	b := c.officer.Do(c, "GET", "/v1/subjects/"+subject+"/export", nil, "Purpose: subject_request").Want(c, 200).Body
	archive, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	require.NoError(c, err)
	f, err := archive.Open("person.json")
	require.NoError(c, err)
	b, err = io.ReadAll(f)
	require.NoError(c, err)
	return incidental.ReplaceAllString(string(b), "")
}

// Two tenants verify the same person, who is on the list of only one. Where the outcome is the same, operators get the
// same answers on every route and in every version. The customer's data copy is the same whatever the outcome.
func TestNobodyIsTippedOff(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	probe := newBranchOffice(t, n.Home)
	name := probe.nameOn(probe.verify("K-1", 7, "obama", "obama2"))
	for what, of := range map[string]struct {
		settings, portrait, selfie string
		later, sameOutcome         bool // later: the list comes after the verification
	}{
		"approved":                {"", "obama", "obama2", false, false},
		"approved, listed later":  {"", "obama", "obama2", true, false},
		"rejected":                {"", "biden", "obama2", false, false},
		"in review":               {"minimum_age: 100", "obama", "obama2", false, true},
		"suspected":               {"", "obama", "obama3", false, true},
		"suspected, listed later": {"", "biden", "biden", true, true},
	} {
		var views [2][]string
		var copies [2]string
		for i, listed := range []string{"Utopia Trading", name} {
			c := newBranchOffice(t, n.Tenant(t))
			if c.setSettings(of.settings); !of.later {
				c.activateList(listed)
			}
			if what == "suspected" { // as a duplicate, because a retake is another outcome than a review
				c.verify("K-0", 8, "obama", "obama2")
			}
			s := c.verify("K-1", 7, of.portrait, of.selfie)
			if of.later {
				c.activateList(listed)
			}
			views[i], copies[i] = c.operatorsView(s), c.customersCopy(s.Text(t, "subject"))
			monitored := c.officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "K-2,"+name)).Want(t, 200)
			copies[i] += c.customersCopy(string(regexp.MustCompile(`sub_\w+`).Find(monitored.Body)))
			if i == 1 {
				c.wantSession(s, "review")
			}
		}
		if copies[0] != copies[1] {
			t.Errorf("%s: the data copy shows the alert:\n%s\n%s", what, copies[0], copies[1])
		}
		for i, alerted := range views[1] {
			if of.sameOutcome && alerted != views[0][i] || finding.MatchString(alerted) {
				t.Errorf("%s: an operator sees the alert:\n%s\n%s", what, views[0][i], alerted)
				break
			}
		}
	}
}

func TestScreeningClosedToOperators(t *testing.T) {
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	name := appliancetest.JSON(`{"name":"Utopia Trading"}`)
	c.branch.Do(t, "POST", "/v1/screenings", name).Want(t, 403)
	c.setSettings("screening: {closed_to_operators: false}")
	c.branch.Do(t, "POST", "/v1/screenings", name).Want(t, 403)
	c.officer.Do(t, "POST", "/v1/screenings", name).Want(t, 200)
}
