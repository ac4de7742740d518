package bundle_test

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/testtier"
)

// Every range of a small log yields a valid bundle, wherever the anchors are.
func TestRoundTrip(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 20, 3, 4, 9, 16, 20)
	for from := int64(0); from <= 17; from++ {
		for to := from; to <= 18; to++ {
			o := w.options()
			o.FirstUse = true
			v := good(t, write(t, w.export(t, from, to)), o)
			if v.Leaves != to-from || v.Root != w.log.root(t, to) || v.End.Root != v.Root || v.SystemEnd.Size != w.covering(t, to).seq+1 ||
				v.Origin != tenantLog || v.Tenant != tenant {
				t.Fatalf("%d to %d: %+v", from, to, v)
			}
		}
	}
}

func TestSystemsOwnLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 9, 3, 4, 9)
	for to := range w.system.size() + 1 {
		v := good(t, write(t, w.system.export(t, 0, to)), w.options())
		require.Nil(t, v.SystemEnd, "SystemEnd")
		require.Equal(t, systemLog, v.End.Origin, "End.Origin")
		require.Equal(t, to, v.Leaves, "Leaves")
	}
}

// A log that nobody has written to was never anchored.
func TestEmptyLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	e := w.log.export(t, 0, 0)
	e.System = &bundle.SystemLogRange{End: w.system.checkpoint(t, 1)}
	o := w.options()
	o.Secret = w.secret
	v := good(t, write(t, e), o)
	require.Zero(t, v.Leaves, "Leaves")
	require.Zero(t, v.To, "To")
	// The verdict notes that there are no records or values.
	for _, note := range []string{"the bundle has no records: the range is empty", "the bundle contains no disclosures, although you gave a key"} {
		if !slices.Contains(v.Notes, note) {
			t.Errorf("%q lacks %q", v.Notes, note)
		}
	}
}

// An auditor who verifies one bundle after the other.
func TestRemember(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 40, 5, 13, 14, 30, 40)
	o := w.options()
	o.State = &trust.AuditorState{}
	from := int64(0)
	for _, to := range []int64{0, 7, 7, 14, 29, 40} {
		v := good(t, write(t, w.export(t, from, to)), o)
		if err := v.UpdateState(o.State, o.Now); err != nil {
			t.Fatal(err)
		}
		from = to
	}
	h, _ := o.State.LastHead(tenantLog)
	s, _ := o.State.LastHead(systemLog)
	require.EqualValues(t, 40, h.Size, "Size")
	require.Equal(t, w.system.size(), s.Size, "Size")
	require.Equal(t, w.system.root(t, s.Size), s.Root, "Root")
	v := verify(t, write(t, w.export(t, 29, 40)), o)
	err := v.UpdateState(o.State, o.Now)
	require.Equal(t, bundle.CodeStart, v.Code, "Code")
	require.ErrorIs(t, err, bundle.ErrNotVerified)
}

func everything(t testing.TB, w *world, from, to int64) *bundle.Export {
	t.Helper()
	e := w.export(t, from, to)
	e.Report = &page{}
	e.Recipient = w.secret.Recipient()
	e.Openings = func(l *audit.Leaf) ([]audit.Opening, error) {
		if l.Seq%3 == 0 { // as if erased
			return nil, nil
		}
		return openings(l.Seq), nil
	}
	return e
}

func TestDeterministic(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 30, 10, 30)
	e := everything(t, w, 10, 30)
	e.Openings = nil
	first := write(t, e)
	e.Report = &page{}
	if !bytes.Equal(first, write(t, e)) {
		t.Error("two exports of one range at one time differ")
	}
	e.Report = &page{}
	e.Now = func() time.Time { return began.Add(25 * time.Hour) }
	later := members(t, write(t, e))
	for i, m := range members(t, first) {
		if differs := !reflect.DeepEqual(m, later[i]); differs != (m.name == "bundle.sig") {
			t.Errorf("%s: differs is %t", m.name, differs)
		}
	}
}

// What other programs see in the tar.
func TestTar(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 30, 10, 20, 30)
	r := tar.NewReader(bytes.NewReader(write(t, everything(t, w, 12, 29))))
	var names []string
	for {
		h, err := r.Next()
		if err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		assert.EqualValues(t, 0o644, h.Mode, "Mode")
		assert.Zero(t, h.ModTime.Unix(), "Unix")
		assert.Zero(t, h.Uid, "Uid")
		assert.Empty(t, h.Uname, "Uname")
		assert.EqualValues(t, tar.TypeReg, h.Typeflag, "Typeflag")
		names = append(names, h.Name)
	}
	want := "bundle.json bundle.sig checkpoint-start checkpoint-end consistency range-start system/checkpoint-start system/checkpoint-end " +
		"system/consistency system/anchors.jsonl system/beyond keys.jsonl entries/000000000012.jsonl erasures.jsonl disclosures.jsonl report.html"
	if got := strings.Join(names, " "); got != want {
		t.Errorf("%s\ninstead of\n%s", got, want)
	}
}

func TestDisclosures(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 30, 10, 20, 30)
	b := write(t, everything(t, w, 12, 29))
	if bytes.Contains(b, []byte("1988-02-29")) {
		t.Fatal("a value stands in the clear")
	}
	o := w.options()
	o.FirstUse, o.Secret = true, w.secret
	var seen []string
	o.Opened = func(seq int64, o audit.Opening) {
		if o.Field == "document.number" {
			seen = append(seen, o.Value)
		}
	}
	v := good(t, b, o)
	var want []string
	for _, seq := range []int64{13, 17, 25} { // 21 was erased
		want = append(want, openings(seq)[1].Value)
	}
	assert.Equal(t, want, seen, "seen")
	assert.Equal(t, 2*len(want), v.Disclosed, "Disclosed")
	o.Secret, o.Opened = nil, nil
	v = good(t, b, o)
	assert.Zero(t, v.Disclosed, "Disclosed")
	assert.Len(t, v.Notes, 3, "Notes")
}

func TestKeysAsText(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	text, err := w.secret.Text()
	if err != nil {
		t.Fatal(err)
	}
	s, err := bundle.ParseSecret(text + "\n")
	require.NoError(t, err)
	require.Equal(t, w.secret.Recipient().String(), s.Recipient().String(), "Recipient")
	public := s.Recipient().String()
	r, err := bundle.ParseRecipient(public)
	require.NoError(t, err)
	require.Equal(t, public, r.String(), "ParseRecipient")
	for _, bad := range []string{"", text[:40], public, text + "AA==", strings.Replace(text, "secret-1", "secret-2", 1)} {
		_, err := bundle.ParseSecret(bad)
		assert.ErrorIs(t, err, bundle.ErrKey, "%.60q", bad)
		if bad != "" {
			assert.NotContains(t, err.Error(), strings.TrimPrefix(text, "gatehouse-hpke-secret-1:")[:20], "%.60q", bad)
		}
	}
	for _, bad := range []string{"", text, public[:100], public + "A", strings.Repeat(public, 2)} {
		_, err := bundle.ParseRecipient(bad)
		assert.ErrorIs(t, err, bundle.ErrKey, "%.60q", bad)
	}
}

func TestStopped(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 30, 10, 20, 30)
	b := write(t, w.export(t, 0, 30))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	_, err := bundle.Verify(ctx, bytes.NewReader(b), w.options())
	assert.ErrorIs(t, err, context.Canceled)
	_, err = w.export(t, 0, 30).Prepare(ctx)
	assert.ErrorIs(t, err, context.Canceled)
	broken := io.MultiReader(bytes.NewReader(b[:len(b)/2]), errReader{})
	_, err = bundle.Verify(t.Context(), broken, w.options())
	assert.ErrorIs(t, err, errBroken)
	for _, o := range []bundle.Options{{Now: began}, {Policy: w.policy}} {
		_, err := bundle.Verify(t.Context(), bytes.NewReader(b), o)
		assert.ErrorIs(t, err, bundle.ErrOptions)
	}
}

var errBroken = errors.New("the stick was pulled out")

type errReader struct{}

func (errReader) Read([]byte) (int, error) { return 0, errBroken }

// sparse has the hashes of a log whose first leaves were never made.
type sparse map[int64]tlog.Hash

func (s sparse) Hash(i int64) (tlog.Hash, error) {
	h, ok := s[i]
	if !ok {
		return h, fmt.Errorf("hash %d is not stored", i)
	}
	return h, nil
}

// A log of more leaves than 32 bits count.
func TestBeyond32Bits(t *testing.T) {
	t.Parallel()
	const before = 1<<33 + 1<<16 + 5
	h := sparse{}
	for level, n := 33, int64(0); level >= 0; level-- {
		if before>>level&1 == 1 {
			h[tlog.StoredHashIndex(level, n<<1>>1)] = tlog.Hash{byte(level)}
			n++
		}
		n <<= 1
	}
	l := newMemLog(t, systemLog) // which needs no anchors
	for seq := int64(before); seq < before+20; seq++ {
		b := encode(t, event(systemLog, seq))
		hashes, first, err := audit.Append(seq, b, h)
		if err != nil {
			t.Fatal(err)
		}
		for i, hash := range hashes {
			h[first+int64(i)] = hash
		}
		l.leaves = append(l.leaves, b)
	}
	head := func(size int64) []byte {
		root, err := audit.Root(size, h)
		if err != nil {
			t.Fatal(err)
		}
		return l.sign(t, (&audit.Checkpoint{Origin: systemLog, Size: size, Root: root}).Text())
	}
	e := &bundle.Export{
		Origin: systemLog, From: before, To: before + 20, Challenge: -1, Start: head(before), End: head(before + 20), Hashes: h,
		Leaves: func(_ context.Context, from, to int64, do func(int64, []byte) error) error {
			for i, b := range l.leaves {
				if err := do(from+int64(i), b); err != nil {
					return err
				}
			}
			return nil
		},
		Sign: func(text string) ([]byte, error) { return l.sign(t, text), nil },
		Now:  func() time.Time { return began },
	}
	b := write(t, e)
	o := bundle.Options{Policy: parsePolicy(t, l.vkey+"\n"), FirstUse: true, Now: began.AddDate(1, 0, 0)}
	v := good(t, b, o)
	assert.EqualValues(t, before+20, v.To, "To")
	assert.EqualValues(t, 20, v.Leaves, "Leaves")
	l.leaves[7] = encode(t, event(systemLog, before+9))
	forged := edit(t, b, func(name string, body []byte) []byte {
		if !strings.HasPrefix(name, "entries/") {
			return body
		}
		return append(bytes.Join(l.leaves, []byte("\n")), '\n')
	}, l)
	v = verify(t, forged, o)
	assert.Equal(t, bundle.CodeOrder, v.Code, "Code")
	assert.EqualValues(t, before+7, *v.Finding.Leaf, "Finding.Leaf")
}

// Segments end where seq is a multiple of 65,536, and each has its anchor.
func TestChunks(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	t.Parallel()
	w := newWorld(t).grow(t, 140_000, 5, 60_000, 65_536, 70_000, 131_000, 132_000, 140_000)
	o := w.options()
	o.FirstUse = true
	b := write(t, w.export(t, 65_000, 139_000))
	v := good(t, b, o)
	var entries []string
	for _, m := range members(t, b) {
		if strings.HasPrefix(m.name, "entries/") {
			entries = append(entries, m.name)
		}
		if m.name == "system/anchors.jsonl" {
			assert.Equal(t, 4, bytes.Count(m.body, []byte("\n")), "count of []byte(\\n): %s", m.body)
		}
	}
	got := strings.Join(entries, " ")
	assert.Equal(t, "entries/000000065000.jsonl entries/000000065536.jsonl entries/000000131072.jsonl", got, "entries")
	assert.EqualValues(t, 74_000, v.Leaves, "Leaves")
	// A chunk is withheld and omitted from the manifest.
	b = write(t, w.export(t, 0, 139_000))
	for first, name := range map[int64]string{0: "entries/000000000000.jsonl", 65_536: "entries/000000065536.jsonl"} {
		forged := edit(t, b, only(name, func([]byte) []byte { return nil }), w.log)
		v := verify(t, forged, o)
		assert.Equal(t, bundle.CodeOrder, v.Code, "Code")
		assert.Equal(t, first, *v.Finding.Leaf, "Finding.Leaf")
	}
}
