package rest_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// listSessions returns the sessions that match a query, across all pages.
func listSessions(t *testing.T, c *appliancetest.Client, query url.Values) (ids []string) {
	t.Helper()
	query.Set("limit", "2")
	for {
		var page struct {
			Sessions []struct{ ID string }
			Next     string
		}
		c.Do(t, "GET", "/v1/sessions?"+query.Encode(), nil).Want(t, 200).JSON(t, &page)
		if len(page.Sessions) > 2 {
			t.Errorf("%d sessions", len(page.Sessions))
		}
		for _, s := range page.Sessions {
			ids = append(ids, s.ID)
		}
		if page.Next == "" {
			return ids
		}
		query.Set("cursor", page.Next)
	}
}

func TestFindSessions(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	const composed, decomposed = "M\u00fcller", "Mu\u0308ller"
	var ids []string
	begin := func(reference, metadata string) {
		t.Helper()
		body := strings.Replace(appliancetest.Request(reference), "{", `{"metadata":`+metadata+`,`, 1)
		a := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(body)).Want(t, 201)
		ids = append(ids, a.Text(t, "id"))
	}
	begin(composed, `{"branch":"0042","case":"a:b"}`)
	begin(decomposed+" ", `{"branch":"0042"}`)
	begin("customer 3", `{"branch":"0043"}`)
	begin("customer 4", `{}`)
	begin(composed, `{"branch":"0042"}`)
	p := appliancetest.Evidence(t)
	op.Put(t, ids[3], "selfie", p.Selfie).Want(t, 200)

	at := op.Do(t, "GET", "/v1/sessions/"+ids[3], nil).Want(t, 200).Text(t, "created_at") // the node's clock is not ours
	for _, c := range []struct {
		query string
		want  []int
	}{
		{"", []int{0, 1, 2, 3, 4}},
		{"order=oldest", []int{0, 1, 2, 3, 4}},
		{"order=newest", []int{4, 3, 2, 1, 0}},
		{"subject_ref=" + url.QueryEscape(composed), []int{0, 1, 4}},
		{"order=newest&subject_ref=" + url.QueryEscape(decomposed), []int{4, 1, 0}},
		{"subject_ref=nobody", nil},
		{"state=collecting", []int{3}},
		{"state=created&order=newest", []int{4, 2, 1, 0}},
		{"outcome=approved", nil},
		{"metadata=branch:0042", []int{0, 1, 4}},
		{"metadata=branch:0042&order=newest&subject_ref=" + url.QueryEscape(composed), []int{4, 1, 0}},
		{"metadata=case:a:b", []int{0}},
		{"metadata=branch:004", nil},
		{"created_after=" + at, []int{3, 4}},
		{"created_before=" + at, []int{0, 1, 2}},
		{"created_before=" + at + "&metadata=branch:0042&order=newest", []int{1, 0}},
		{"created_after=" + at + "&created_before=" + at, nil},
	} {
		query, err := url.ParseQuery(c.query)
		require.NoError(t, err)
		var want []string
		for _, i := range c.want {
			want = append(want, ids[i])
		}
		got := listSessions(t, op, query)
		assert.Equal(t, want, got, "%s: %v, want %v of %v", c.query, got, want, ids)
	}
	// It is shown with its session, and erased with its subject.
	first := op.Do(t, "GET", "/v1/sessions/"+ids[0], nil).Want(t, 200)
	assert.Equal(t, "0042", first.Text(t, "metadata.branch"), "metadata.branch")
	assert.Equal(t, "a:b", first.Text(t, "metadata.case"), "metadata.case")
	home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+first.Text(t, "subject")+"?reason=legal", nil).Want(t, 200)
	if got := listSessions(t, op, url.Values{"metadata": {"branch:0042"}}); got != nil {
		t.Errorf("erased: %v", got)
	}
	if a := op.Do(t, "GET", "/v1/sessions/"+ids[0], nil).Want(t, 200); strings.Contains(string(a.Body), `"0042"`) {
		t.Errorf("erased: %s", a.Body)
	}
}

func TestFindSessionsRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	for range 2 {
		op.Create(t)
	}
	next := op.Do(t, "GET", "/v1/sessions?order=newest&limit=1", nil).Want(t, 200).Text(t, "next")
	plain := op.Do(t, "GET", "/v1/sessions?limit=1", nil).Want(t, 200).Text(t, "next")
	for _, query := range []string{"state=gone", "outcome=failed", "order=random", "metadata=branch", "metadata=Branch:1",
		"metadata=branch:", "created_after=yesterday",
		"created_before=1066-10-14T09:00:00Z", "subject_ref=", "state=created&cursor=" + next, "cursor=" + next + "x&order=newest",
		"order=newest&cursor=" + plain} {
		op.Do(t, "GET", "/v1/sessions?"+query, nil).Refused(t, "bad-value")
	}
	many := map[string]string{}
	for i := range 17 {
		many[fmt.Sprint("k", i)] = "v"
	}
	for _, metadata := range []any{many, map[string]string{"Key": "v"}, map[string]string{"key": ""},
		map[string]string{"key": strings.Repeat("x", 257)}, map[string]any{"key": 7}, "text"} {
		op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(map[string]any{"kind": "identity", "metadata": metadata,
			"consent": map[string]string{"text_version": "1", "given_at": "2025-01-24T09:00:00Z", "channel": "branch"}})).Refused(t, "bad-value")
	}
}
