package console_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// A list and a file of customers in the Thai code page are refused, until somebody names it.
func TestEncodingIsChosen(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const lists, screen = "/console/lists", "/console/screening/file"
	const name, file = "ทดสอบ สาม", "WHO\n\xb7\xb4\xca\xcd\xba \xca\xd2\xc1\n"
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	person, officer := newUser(t, n, home, "Clara Meyer", access.Compliance), home.Key(t, access.Compliance)

	page := person.upload(t, "POST", lists, formOf(t, "key", "1", "list", "watch", "file", file)).want(t, 422).has(t, "line 2").has(t, name).page
	_, choices, _ := strings.Cut(page, `name="encoding"`)
	assert.Regexp(t, `^ value="Windows-1252" required>`, choices, "the first choice")

	// The next step asks for the columns, and must carry the file as it was uploaded.
	page = person.upload(t, "POST", lists, formOf(t, "key", "2", "list", "watch", "encoding", "Windows-874",
		"carried", formValue(t, page, lists, "carried"))).want(t, 200).page
	person.upload(t, "POST", lists, formOf(t, "key", "3", "list", "watch", "columns", "who=name",
		"encoding", formValue(t, page, lists, "encoding"), "carried", formValue(t, page, lists, "carried"))).want(t, 303)
	page = person.get(t, lists+"/watch").has(t, name).page
	version := formValue(t, page, lists+"/watch/activate", "version")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)

	page = person.upload(t, "POST", screen, formOf(t, "file", file)).want(t, 422).has(t, name).page
	page = person.upload(t, "POST", screen, formOf(t, "encoding", "Windows-874", "carried", formValue(t, page, screen, "carried"))).want(t, 200).page
	person.upload(t, "POST", screen, formOf(t, "columns", "who=name", "encoding", formValue(t, page, screen, "encoding"),
		"carried", formValue(t, page, screen, "carried"))).want(t, 200).has(t, "Screening result").has(t, name)

	for _, path := range []string{"/v1/lists", "/v1/screenings/file"} {
		refusal := officer.Do(t, "POST", path, formOf(t, "columns", "who=name", "file", file)).Want(t, 422)
		assert.Contains(t, string(refusal.Body), "line 2: the text is not UTF-8", path)
		assert.Contains(t, string(refusal.Body), "--encoding", path)

		refusal = officer.Do(t, "POST", path, formOf(t, "encoding", "Thai", "file", file)).Want(t, 400)
		assert.Contains(t, string(refusal.Body), "give an IANA name", path)
	}
}
