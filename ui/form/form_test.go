package form

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
	"golang.org/x/sync/semaphore"
)

const (
	notes  = `<ul data-mistakes></ul><div hidden><dl data-unplaced></dl></div>`
	sample = notes + `<form method="post" action="/a" id="f"><input type="hidden" name="version" value="1">
<label>Full name <span class="hint">Optional</span><input name="full_name" value="Old"></label>
<details><summary>More</summary><label for="n">Note</label><textarea id="n" name="note"></textarea></details>
<select name="size" aria-label="Size"><option>S</option><option value="m" selected>M</option></select>
<fieldset><legend>Roles</legend><input type="checkbox" name="role" data-field="roles" value="a" checked><input type="checkbox" name="role" value="b"></fieldset>
<input type="password" name="secret"><label>Photo <input type="file" name="photo" required></label></form>
<input type="radio" form="f" name="answer" value="yes">`
)

func newPage(inputs ...*Input) *Page {
	return &Page{
		Address: "/page",
		Hidden:  func(string) []Field { return []Field{{"key", "k"}, {"version", "2"}} },
		Inputs:  inputs,
		Seal:    func(f *File) string { return f.Name + ":" + string(f.Data) },
	}
}

// sent returns what a browser sends of the sample, after the user has changed some fields.
func sent(changes url.Values) *Input {
	values := url.Values{"full_name": {"Old"}, "note": {""}, "size": {"m"}, "role": {"a"}, "secret": {""}}
	for _, m := range regexp.MustCompile(`type="hidden" name="(.*?)" value="(.*?)"`).FindAllStringSubmatch(complete(newPage(), sample), -1) {
		values.Add(m[1], html.UnescapeString(m[2]))
	}
	for name, changed := range changes {
		values[name] = changed
		if changed == nil {
			values.Del(name)
		}
	}
	return newInput("/a", values)
}

func complete(p *Page, page string) string { return string(p.Complete([]byte(page))) }

func TestOnlyAddsHiddenFields(t *testing.T) {
	const other = `<!doctype html><p class=x>a &amp; b<br><svg viewBox="0 0 1 1"><path d="M0"/></svg></p><form action="/find"><input name="q"></form>`
	assert.Equal(t, other, complete(newPage(), other), "a page without a POST form")

	in := sent(nil)
	assert.Equal(t, "k", in.Values.Get("key"))
	assert.Equal(t, "/page", in.Values.Get(PageField))
	assert.Equal(t, []string{"1"}, in.Values["version"], "a field that the form has itself")
	assert.Empty(t, in.Edits())
}

func TestFillsEveryKindOfControl(t *testing.T) {
	changes := url.Values{"full_name": {`"><b>`}, "note": {"\n</textarea>"}, "size": {"S"}, "role": nil, "answer": {"yes"}, "secret": {"hush"}}
	changes.Set("version", "0")
	in := sent(changes)
	page := complete(newPage(in), sample)
	for _, want := range []string{`value="&#34;&gt;&lt;b&gt;"`, "\n\n&lt;/textarea&gt;</textarea>", "<details open>",
		`<option selected>S</option><option value="m">`,
		`value="a">`, `value="yes" checked>`, `name="version" value="1"`, "enter this again", "data-unsent"} {
		assert.Contains(t, page, want)
	}
	assert.NotContains(t, page, "hush")
	assert.True(t, in.HasSecret(), "HasSecret")
}

func TestUntouchedControlTakesTheNewValue(t *testing.T) {
	page := complete(newPage(sent(url.Values{"note": {"mine"}})), strings.Replace(sample, `"Old"`, `"New"`, 1))
	assert.Contains(t, page, `value="New"`)
	assert.Contains(t, page, "mine</textarea>")
}

func TestInputWithoutAControlIsShown(t *testing.T) {
	page := complete(newPage(sent(url.Values{"note": {"<mine>"}, "secret": {"hush"}})), notes)
	assert.Equal(t, `<ul data-mistakes></ul><div><dl data-unplaced><div><dt>Note</dt><dd><bdi>&lt;mine&gt;</bdi></dd></div></dl></div>`, page)
}

func TestFillsOnlyTheRowThatWasSent(t *testing.T) {
	row := func(id string) string {
		return `<form method="post" action="/a"><input type="hidden" name="id" value="` + id + `"><input name="why"></form>`
	}
	first, second, _ := strings.Cut(complete(newPage(newInput("/a", url.Values{"id": {"2"}, "why": {"late"}})), row("1")+row("2")), "</form>")
	assert.NotContains(t, first, "late")
	assert.Contains(t, second, `value="late"`)
}

func TestMistakes(t *testing.T) {
	p := newPage(sent(nil))
	p.Mistakes = []Mistake{{"full_name", "full_name must be shorter."}, {"roles", "Choose one."}, {"note", "Write a note."}, {"gone", "It is late."}}
	page := complete(p, sample)
	for _, want := range []string{`<li><a href="#field-full_name">Full name</a>: “Full name” must be shorter.</li>`, `<a href="#field-role">Roles</a>`,
		`aria-invalid="true" aria-describedby="error-note"></textarea><span class="error" id="error-note">Write a note.</span>`, "<li>It is late.</li>"} {
		assert.Contains(t, page, want)
	}
}

// upload reads a multipart form of alternating names and contents. The parts named photo and scan are files.
func upload(t *testing.T, cut int, pairs ...string) (*Submission, *http.Request) {
	t.Helper()
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		create := w.CreateFormField
		if pair[0] == "photo" || pair[0] == "scan" {
			create = func(name string) (io.Writer, error) { return w.CreateFormFile(name, name+".jpg") }
		}
		part, err := create(pair[0])
		require.NoError(t, err)
		_, err = io.WriteString(part, pair[1])
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())

	r := httptest.NewRequest(http.MethodPost, "/a", bytes.NewReader(b.Bytes()[:b.Len()-cut]))
	r.Header.Set("Content-Type", w.FormDataContentType())
	open := func(sealed string) (string, []byte, error) {
		name, data, found := strings.Cut(sealed, ":")
		if !found {
			return "", nil, errExpired
		}
		return name, []byte(data), nil
	}
	s, err := Read(httptest.NewRecorder(), r, Options{Text: 4000, Files: 10, Memory: semaphore.NewWeighted(100), Hidden: []string{"key"}, Open: open})
	require.NoError(t, err)
	return s, r
}

var errExpired = errors.New("expired")

func TestHandlerReadsKeptFilesAsUploads(t *testing.T) {
	s, r := upload(t, 0, "key", "k", PageField, "/page", "photo", "new", keptPrefix+"photo", "old.jpg:old", keptPrefix+"scan", "s.jpg:kept", "note", "n")
	assert.Equal(t, "k", r.PostForm.Get("key"), "a field before the files")

	parts, err := r.MultipartReader()
	require.NoError(t, err)
	var got []string
	for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
		content, err := io.ReadAll(part)
		require.NoError(t, err)
		got = append(got, part.FormName()+" "+part.FileName()+" "+string(content))
	}
	assert.Equal(t, []string{"photo photo.jpg new", "scan s.jpg kept", "note  n"}, got)
	require.NoError(t, s.Finish())
	assert.Equal(t, "n", r.PostForm.Get("note"), "a field behind the files")
}

func TestKeepsFiles(t *testing.T) {
	s, _ := upload(t, 0, "photo", "small", "scan", "more than ten bytes", "note", "n")
	require.NoError(t, s.Finish())
	assert.Equal(t, []*File{{"photo", "photo.jpg", []byte("small")}, {"scan", "scan.jpg", nil}}, s.Files)
	assert.False(t, s.IsComplete(), "IsComplete")

	p := newPage(s.Input)
	assert.Contains(t, complete(p, sample),
		`name="photo"></label><label class="check kept"><input type="checkbox" form="f" name="form.kept.photo" value="photo.jpg:small"`)
	p.Mistakes = []Mistake{{"photo", "It is no picture."}}
	assert.NotContains(t, complete(p, sample), "Kept", "a file that is at fault")
	p = newPage(s.Input)
	p.Seal = func(*File) string { return "" }
	assert.Contains(t, complete(p, sample), "Choose <bdi>photo.jpg</bdi> again")
}

func TestIncompleteUploadsFail(t *testing.T) {
	s, r := upload(t, 70, "photo", "cut off here")
	_, err := io.ReadAll(r.Body)
	require.ErrorIs(t, err, ErrMalformed)
	require.ErrorIs(t, s.Finish(), ErrMalformed)
	assert.Nil(t, s.Files[0].Data, "half a file")

	s, r = upload(t, 0, "scan", "new", keptPrefix+"photo", "forged", "note", "n")
	_, err = io.ReadAll(r.Body)
	require.ErrorIs(t, err, errExpired)
	assert.Equal(t, "n", s.Values.Get("note"))

	s, _ = upload(t, 0, "photo", strings.Repeat("x", 10*chunkSize), "note", "n")
	require.ErrorIs(t, s.Finish(), ErrTooLarge)
	assert.True(t, s.Partial, "Partial")
}

func TestKeptFilesShareTheMemory(t *testing.T) {
	s, _ := upload(t, 0, "photo", "small", "scan", "tiny", keptPrefix+"other", "o.jpg:old", "note", "n")
	request, end := context.WithCancel(t.Context())
	s.request = request
	require.True(t, s.options.Memory.TryAcquire(95), "the share of other requests")
	require.ErrorIs(t, s.Finish(), ErrNoMemory)
	assert.Equal(t, []*File{{"photo", "photo.jpg", []byte("small")}, {"scan", "scan.jpg", nil}}, s.Files)
	assert.Equal(t, "n", s.Values.Get("note"))

	end()
	require.NoError(t, s.options.Memory.Acquire(t.Context(), 5))
}

func TestOutdatedInput(t *testing.T) {
	p := newPage(sent(url.Values{"role": {"a", "b"}, "answer": {"yes"}, "note": {"mine"}, "size": {"S"}, "full_name": {"Mine"}}))
	p.IsOutdated = true
	page := complete(p, strings.NewReplacer(`value="a" checked`, `value="a"`, `"Old"`, `"Theirs"`).Replace(sample))
	for _, want := range []string{`value="a">`, `value="b" checked>`, "<li>Changed: Roles</li>", `value="yes"><span class="error">You had chosen`,
		"mine</textarea>", "<option selected>S", `value="Mine"`, "would replace “<bdi>Theirs"} {
		assert.Contains(t, page, want)
	}
	assert.NotContains(t, page, "Changed: Note")
}
