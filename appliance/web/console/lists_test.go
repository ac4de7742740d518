package console_test

import (
	"bytes"
	"fmt"
	"mime/multipart"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// Compliance manages the lists and judges hits, without scripts.
func TestScreening(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	session := verifyEvidence(t, home, "customer 1").Text(t, "id")
	read := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+session+"/result", nil, "Purpose: review").Want(t, 200)
	row := fmt.Sprintf("w-1,person,%s %s,%s", read.Text(t, "document.mrz.fields.given_names"), read.Text(t, "document.mrz.fields.surname"),
		read.Text(t, "document.mrz.fields.birth.iso"))

	p, second := newUser(t, n, home, "Clara Meyer", access.Compliance), newUser(t, n, home, "Otto Meyer", access.Compliance)
	if page := p.get(t, "/console/lists").want(t, 200).page; !strings.Contains(page, "<strong>not screened</strong>") {
		t.Errorf("it does not say that nobody is screened: %s", page)
	}
	send := func(rows ...string) *response {
		form := appliancetest.ListForm(t, "watch", rows...)
		form.Bytes = bytes.Replace(form.Bytes, []byte(`name="list"; filename=x`), []byte(`name="list"`), 1) // as a browser sends a text
		return p.upload(t, "POST", "/console/lists", form)
	}
	page := send("w-1,pet,Rex").want(t, 422).page
	assert.Contains(t, page, "line 2", "the refusal does not say why")
	assert.Contains(t, page, `value="watch"`, "the refusal does not say why")
	at := "/console/lists/watch"
	if to := send(row, "w-2,organisation,<b>Utopia</b>").want(t, 303).header.Get("Location"); to != at+"?done=imported" {
		t.Errorf("it leads to %s", to)
	}
	page = p.get(t, at).want(t, 200).page
	assert.Contains(t, page, "2 added, 0 changed, 0 removed", "it does not say what would change")
	assert.Contains(t, page, "&lt;b&gt;Utopia&lt;/b&gt;", "it does not say what would change")
	assert.Contains(t, page, "<dd>UTF-8</dd>", "it does not say how the file was read")
	assert.Contains(t, page, "<td><bdi>organisation</bdi></td>", "it does not say how the file was read")
	assert.Contains(t, page, "Estimated alerts: 1<", "it does not say how many cases would be opened")
	assert.Contains(t, page, "Among 1 customer. Activation would open 1 case", "it does not say how many cases would be opened")
	waiting := formValue(t, page, at+"/activate", "version")
	version := func() url.Values { return url.Values{"version": {waiting}} }
	p.post(t, at+"/activate", version()).want(t, 303)
	got := p.post(t, "/console/screening", url.Values{"name": {"<b>utopia</b>"}}).want(t, 200).page
	assert.Contains(t, got, "w-2", "the name was not found")
	assert.Contains(t, got, ": the same", "the name was not found")
	if page := p.post(t, "/console/screening", url.Values{"name": {"Utopia Insurance"}, "threshold": {"0,9"}}).want(t, 200).page; !strings.Contains(page,
		"Weaker candidates") {
		t.Errorf("no candidate: %s", page)
	}

	officer := home.Key(t, access.Compliance)
	officer.AwaitRescreening(t, "watch")
	of := "/console/cases/" + officer.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "case")
	p.post(t, of+"/claim", nil).want(t, 303)
	page = p.get(t, of).want(t, 200).page
	assert.Contains(t, page, "date of birth: the same", "the case does not show the entry")
	assert.Contains(t, page, "False positive</button>", "the case does not show the entry")
	if page := p.post(t, of+"/decide", url.Values{"outcome": {"not_listed"}}).want(t,
		409).page; !strings.Contains(page, "could name this person") {
		t.Errorf("it does not say what to do first: %s", page)
	}
	p.post(t, of+"/hits", url.Values{"judge": {"other g watch w-1"}, "rationale.g": {"Another age."}}).want(t, 303)
	p.post(t, of+"/decide", url.Values{"outcome": {"not_listed"}}).want(t, 303)

	p.post(t, at+"/undo", version()).want(t, 303)
	page = p.get(t, at).want(t, 200).page
	assert.Contains(t, page, "Clara Meyer</bdi> proposed to undo", "the proposer's page")
	assert.NotContains(t, page, "Confirm the undo", "the proposer's page")
	page = second.get(t, at).want(t, 200).page
	assert.Contains(t, page, "Confirm the undo", "the second person's page")
	assert.Contains(t, page, "must confirm it by <time", "the deadline")
	assert.Contains(t, page, "no version is active", "the second person's page")
	second.get(t, "/console/approvals").want(t, 200).has(t, "Undo on the watchlist watch").has(t, "Requested by <bdi>Clara Meyer")
	second.post(t, at+"/undo", version()).want(t, 303)
	p.post(t, at+"/remove", nil).want(t, 303)
	left := map[string]bool{}
	for _, l := range home.Leaves(t) {
		left[l.Action+" "+l.Req.Route] = true
	}
	for _, want := range []string{"list.import POST /console/lists", "list.activate POST /console/lists/{list}/activate",
		"list.rollback POST /console/lists/{list}/undo",
		"list.reject POST /console/lists/{list}/remove", "screening.perform POST /console/screening", "screening.judge POST /console/cases/{case}/hits"} {
		if !left[want] {
			t.Errorf("the log lacks %s", want)
		}
	}
}

// formOf returns a multipart form of alternating names and values.
func formOf(t testing.TB, pairs ...string) *appliancetest.Body {
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		if !isFileField(pair[0]) {
			require.NoError(t, w.WriteField(pair[0], pair[1]))
			continue
		}
		part, err := w.CreateFormFile(pair[0], "x")
		require.NoError(t, err)
		_, err = part.Write([]byte(pair[1]))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return &appliancetest.Body{Kind: w.FormDataContentType(), Bytes: b.Bytes()}
}

// Compliance maps a spreadsheet's columns, corrects its rows, and then maintains single entries.
func TestListAsABankHasIt(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p, officer := newUser(t, n, home, "Clara Meyer", access.Compliance), home.Key(t, access.Compliance)
	const lists, at, header = "/console/lists", "/console/lists/watch", "WHO,LAND,Comment\n"
	send := func(key string, pairs ...string) *response {
		return p.upload(t, "POST", lists, formOf(t, append(pairs, "key", key, "list", "watch")...))
	}
	step := send("1", "file", header+"Viktor Kolobanov,Elvish,\n,Spanish,x\n").want(t, 200).has(t, `"comment=reason" selected`).page
	const columns = "who=name&land=nationalities&comment=reason"
	send("2", "columns", columns, "carried", formValue(t, step, lists, "carried")).want(t, 422).
		has(t, "Elvish").has(t, "The name is empty").has(t, `"who=name" selected`)
	send("3", "columns", columns, "file", header+"Viktor Kolobanov,Russian,Forged payslips\n").want(t, 303)
	activate := func() *response {
		return p.post(t, at+"/activate", url.Values{"version": {formValue(t, p.get(t, at).page, at+"/activate", "version")}})
	}
	activate().want(t, 303)
	result := officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "c-1,Viktor Kolobanov")).Want(t, 200)
	opened := "/console/cases/" + find(t, string(result.Body), `(cas_\w+)`)
	officer.AwaitRescreening(t, "watch")
	p.post(t, opened+"/claim", nil).want(t, 303)
	p.get(t, opened).want(t, 200).has(t, "Reason: Forged payslips")

	p.post(t, at+"/entry", url.Values{"name": {"Anna Lindt"}, "birth_date": {"soon"}}).want(t, 400).has(t, `value="Anna Lindt"`)
	p.post(t, at+"/entry", url.Values{"name": {"Anna Lindt"}}).want(t, 303)
	p.get(t, at).has(t, "1 added, 0 changed, 0 removed")
	activate().want(t, 303)
	entry := find(t, p.post(t, at+"/entries", url.Values{"text": {"kolob"}}).want(t, 200).has(t, "1 of 1").page, `href="(\S+/entry\?id=[^"]+)"`)
	p.get(t, entry).want(t, 200).has(t, `value="Forged payslips"`)
	newUser(t, n, home, "Rita Meyer", access.Reviewer).get(t, entry).want(t, 200).has(t, "Reason: Forged payslips")
	p.post(t, entry, url.Values{"remove": {"yes"}}).want(t, 303)
	activate().want(t, 409) // half of the list would go
	officer.Do(t, "POST", "/v1/lists/watch/entries", appliancetest.JSON(`{"name":"Otto Berg"}`)).Refused(t, "second-person")
	if got := officer.Do(t, "GET", "/v1/lists/watch/entries?limit=1", nil).Want(t, 200); got.Text(t, "next") == "" {
		t.Errorf("an entry is gone: %s", got.Body)
	}
}
