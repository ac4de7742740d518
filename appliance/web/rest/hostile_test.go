package rest_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"mime/multipart"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/usertext"
	"gatehouse/store/testtier"
)

// withFileName renames the files of a form that appliancetest.Form has built.
func withFileName(form *appliancetest.Body, name string) *appliancetest.Body {
	_, parameter, _ := strings.Cut(multipart.FileContentDisposition("x", name), `name="x"; `)
	return &appliancetest.Body{Kind: form.Kind, Bytes: bytes.ReplaceAll(form.Bytes, []byte("filename=x"), []byte(parameter))}
}

func TestTextCannotForgeALogLine(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	all := home.Key(t, access.Roles()[1:]...)
	logged := len(n.Log()) // other tests share the node
	for _, name := range []string{"a\r\nforged", "a\x1b[2Jforged", "a\u009b2Jforged", "a\u202eforged", "a\u2028forged"} {
		all.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": name, "roles": []string{"monitor"}})).Refused(t, "bad-value")
		a := all.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": "x", "branch": name, "roles": []string{"monitor"}}))
		if a.Problem(t) != "bad-value" && a.Text(t, "client.branch") != "a forged" { // a branch's white space is collapsed
			t.Errorf("the branch %q: %s", name, a.Body)
		}
		all.Do(t, "POST", "/v1/users", appliancetest.JSON(map[string]any{"name": name, "roles": []string{"reviewer"}})).Refused(t, "bad-value")
		n.Home.Admin.Do(t, "POST", "/v1/tenants", appliancetest.JSON(map[string]any{"organisation": name, "name": "x"})).Refused(t, "bad-value")
		all.Do(t, "GET", "/v1/sessions/"+url.PathEscape(name), nil).Refused(t, "not-found")
	}
	const quoted = `a","forged":"b`
	made := all.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": quoted, "roles": []string{"monitor"}}),
		"User-Agent: "+strings.Repeat("forged\u202e", 1000), "X-Request-Id: "+quoted, "Purpose: "+quoted).Want(t, 201)
	assert.Equal(t, quoted, made.Text(t, "client.name"), "client.name: %s", made.Body)
	// The name of a published list's file is repeated in its event.
	list, err := os.ReadFile("../../kyc/screening/list/testdata/un.xml")
	require.NoError(t, err)
	imported := all.Do(t, "POST", "/v1/lists",
		withFileName(appliancetest.Form(t, appliancetest.Part{Name: "file", Bytes: list}), "un\u202e\u009b\",\"x\":\".xml")).Want(t, 201)

	events := map[string][]appliancetest.Leaf{}
	for _, l := range home.Leaves(t) {
		events[l.Req.RequestID] = append(events[l.Req.RequestID], l)
		if strings.Contains(fmt.Sprint(l), "forged") {
			t.Errorf("the audit log has %+v", l)
		}
	}
	got := events[made.Header.Get("X-Request-Id")]
	require.Len(t, got, 1, "the new client's events: events[made.Header.Get(X-Request-Id)]")
	assert.Equal(t, "client.create", got[0].Action, "the new client's events: events[made.Header.Get(X-Request-Id)][0].Action")
	got = events[imported.Header.Get("X-Request-Id")]
	require.Len(t, got, 1, "the import's events: events[imported.Header.Get(X-Request-Id)]")
	assert.Nil(t, got[0].Data["x"], "the import's events: events[imported.Header.Get(X-Request-Id)][0].Data[x]")
	assert.Regexp(t, `^un  ","x":"\.xml sha256:`, fmt.Sprint(got[0].Data["file_1"]), "the import's events")
	for line := range strings.Lines(n.Log()[logged:]) {
		assert.True(t, json.Valid([]byte(line)), "the process log has %.300q: Valid", line)
		assert.True(t, usertext.IsOneLine(strings.TrimSuffix(line, "\n")), "the process log has %.300q: IsOneLine", line)
		assert.NotContains(t, line, "forged", "the process log has %.300q", line)
	}
}

func TestAuditCannotBeSwitchedOff(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	all := n.Home.NewKey(t, access.Roles()...)
	for _, setting := range []string{"audit: false", "audit: {enabled: false}"} {
		all.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\n" + setting})).Refused(t, "bad-document")
	}
	for _, r := range access.Routes() {
		if strings.HasPrefix(r.Path, "/v1/audit") && r.Method != "GET" && (r.Method == "DELETE" || r.Audit == "") {
			t.Errorf("%s %s changes the audit log without an event", r.Method, r.Path)
		}
	}
	all.Do(t, "DELETE", "/v1/audit/events", nil).Refused(t, "no-such-method")
}

// Text that an interpreter would evaluate is stored, found and returned as it was sent.
func TestTextIsNeverEvaluated(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	all := home.Key(t, access.Operator, access.Compliance)
	marker := filepath.Join(t.TempDir(), "marker")
	bystander := all.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("bystander"))).Want(t, 201).Text(t, "subject")
	for _, text := range []string{"k' OR '7'='7", "*)(uid=*", "{{6*7}} ${6*7} %s%n", "$(touch " + marker + ")", "--output=" + marker, "^.*k$"} {
		subject := all.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(text))).Want(t, 201).Text(t, "subject")
		if got := all.Do(t, "GET", "/v1/subjects/"+subject, nil, purpose).Want(t, 200).Text(t, "subject_ref"); got != text {
			t.Errorf("%q became %q", text, got)
		}
		found := all.Do(t, "POST", "/v1/subject-searches", appliancetest.JSON(map[string]string{"text": text}), purpose).Want(t, 200)
		assert.Contains(t, string(found.Body), subject, "%q", text)
		assert.NotContains(t, string(found.Body), bystander, "%q", text)
	}
	if _, err := os.Stat(marker); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a text was run: %v", err)
	}
}

func TestNamesAreNeverPaths(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	all := home.Key(t, access.Roles()[1:]...)
	outside := t.TempDir()
	target := filepath.Join(outside, "escaped")
	up := strings.Repeat("../", 20) + target[1:]
	session := all.Create(t)
	for i, name := range []string{up, target, strings.ReplaceAll(up, "/", `\`), `\\host\share\escaped`, "..%2fescaped", "%2e%2e/escaped",
		"..\u2215escaped", "..\uff0fescaped", "escaped\x00"} {
		segment := url.PathEscape(name)
		for _, a := range []*appliancetest.Response{
			n.Home.Admin.Do(t, "GET", "/v1/tenants/"+segment+"/exports", nil), all.Do(t, "GET", "/v1/lists/"+segment, nil),
			all.Do(t, "GET", "/v1/subjects/"+segment+"/export", nil, purpose), all.Do(t, "GET", "/v1/sessions/"+session+"/evidence/"+segment, nil, purpose),
		} {
			assert.Contains(t, []string{"not-found", "bad-value"}, a.Problem(t), "%q: kind: %d, %s", name, a.Status, a.Body)
		}
		form := appliancetest.ListForm(t, "watch", fmt.Sprintf("w-%d,organisation,Utopia Trading", i))
		a := all.Do(t, "POST", "/v1/lists", withFileName(form, name))
		if a.Status != 201 && (a.Status != 400 || !strings.Contains(name, "\x00")) {
			t.Errorf("a file %q: %d %s", name, a.Status, a.Body)
		}
		if a.Status == 201 {
			all.Do(t, "DELETE", "/v1/lists/watch", nil)
		}
	}
	for _, dir := range []string{outside, filepath.Dir(n.Data)} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if strings.Contains(path, "escaped") {
				t.Errorf("%s was created", path)
			}
			if errors.Is(err, fs.ErrNotExist) { // a temporary file of the running node
				return nil
			}
			return err
		})
		require.NoError(t, err)
	}
}

// endless is a body without an end. It fails if far more is read than any limit allows.
type endless struct{ read int }

func (e *endless) Read(b []byte) (int, error) {
	if e.read += len(b); e.read > 512<<20 {
		return 0, errors.New("the node has read half a gigabyte")
	}
	for i := range b {
		b[i] = ' '
	}
	return len(b), nil
}

func TestJSONIsBounded(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	all := home.Key(t, access.Operator, access.Compliance)
	for _, c := range []struct{ body, kind string }{
		{strings.Repeat("[", 100_000), "too-large"},
		{`{"pictures":[` + strings.Repeat("0,", 10_000_000) + `0]}`, "too-large"},
		{`{"pictures":1e9,"templates":60,"results":60}`, "bad-value"},
		{`{"pictures":1e1000000000,"templates":60,"results":60}`, "malformed"},
		{`{"pictures":` + strings.Repeat("9", 60_000) + `,"templates":60,"results":60}`, "malformed"},
	} {
		all.Do(t, "PUT", "/v1/retention", appliancetest.JSON(c.body)).Refused(t, c.kind)
	}
	r := all.Request(t, "POST", "/v1/sessions", appliancetest.JSON("{}"))
	r.Body, r.GetBody, r.ContentLength = io.NopCloser(&endless{}), nil, -1
	a, err := all.Send(r)
	require.NoError(t, err, "an endless body")
	assert.Equal(t, "too-large", a.Problem(t), "an endless body: Problem")
}

// Each body would be valid if it were unpacked.
func TestUploadsAreNeverUnpacked(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	selfie := appliancetest.Evidence(t).Selfie
	gzipped := func(b []byte) []byte {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		if _, err := w.Write(b); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress")
		}
		return out.Bytes()
	}
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	w, err := z.Create("word/media/image1.jpg")
	if err == nil {
		_, err = w.Write(selfie)
	}
	err = errors.Join(err, z.Close())
	require.NoError(t, err)
	const encoded = "Content-Encoding: gzip"
	op.Do(t, "POST", "/v1/sessions", &appliancetest.Body{Kind: "application/json", Bytes: gzipped([]byte(appliancetest.Request("")))}, encoded).
		Refused(t, "malformed")
	id := op.Create(t)
	op.Put(t, id, "selfie", gzipped(selfie), encoded).Refused(t, "not-a-picture")
	op.Put(t, id, "selfie", archive.Bytes()).Refused(t, "not-a-picture")
	op.Put(t, id, "selfie", []byte("\x00\x00\x00\x14ftypisom\x00\x00\x00\x00mp42\x00\x00\x00\x08moov")).Refused(t, "not-a-picture")
}

func TestPictureOfFiftyGigapixelsIsRefused(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	chunk := func(body []byte) []byte {
		return binary.BigEndian.AppendUint32(append(binary.BigEndian.AppendUint32(nil, uint32(len(body)-4)), body...), crc32.ChecksumIEEE(body))
	}
	side := binary.BigEndian.AppendUint32(nil, 225_000)
	picture := slices.Concat(pngHead, chunk(slices.Concat([]byte("IHDR"), side, side, []byte{1, 0, 0, 0, 0})),
		chunk(append([]byte("IDAT"), make([]byte, 60_000)...)), chunk([]byte("IEND")))
	form := appliancetest.Form(t, appliancetest.Part{Name: "document_front", Kind: "image/png", Bytes: picture})
	op.Do(t, "POST", "/v1/documents/read", form, purpose).Want(t, 413).Refused(t, "too-large")
}
