package tenantfile_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/keys"
	"gatehouse/store/tenantfile"
)

var update = flag.Bool("update", false, "rewrite the golden export")

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// content is what a test writes to an export, or has read from one.
type content struct {
	rows   []tenantfile.Row
	blobs  map[string][]byte // nil for a deleted blob
	leaves [][]string        // by log
}

// sample returns the content of a small tenant with this many sessions.
func sample(sessions int) content {
	c := content{blobs: map[string][]byte{}, leaves: [][]string{{`{"seq":0}`, `{"seq":1}`, `{"seq":2}`}, {`{"seq":0}`}}}
	add := func(table, key, value string, secret []byte) {
		c.rows = append(c.rows, tenantfile.Row{Table: table, Key: []byte(key), Value: []byte(value), SubjectKey: append([]byte{}, secret...)})
	}
	add("tenants", "ten_a", "tenant", nil)
	add("subjects", "ten_a\x00sub_1", "present", bytes.Repeat([]byte{7}, 32))
	add("subjects", "ten_a\x00sub_2", "erased", nil)
	for i := range sessions {
		add("sessions", fmt.Sprintf("ten_a\x00ses_%06d", i), strings.Repeat("s", i%2*1000), nil)
	}
	var names []string
	for _, text := range []string{"front", "selfie", "deleted"} {
		name := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
		names, c.blobs[name] = append(names, name), []byte(text)
	}
	c.blobs[names[2]] = nil
	slices.Sort(names)
	for _, name := range names {
		add("blobs", name, "ten_a\x00ses_000000", nil)
	}
	return c
}

func signerFor(t testing.TB, origin string) (sign func(string) ([]byte, error), vkey string) {
	skey, vkey, err := note.GenerateKey(rand.NewChaCha8([32]byte{}), origin)
	must(t, err)
	signer, err := note.NewSigner(skey)
	must(t, err)
	return func(text string) ([]byte, error) { return note.Sign(&note.Note{Text: text}, signer) }, vkey
}

func signedLog(t testing.TB, epoch int, leaves []string) tenantfile.Log {
	var stored []tlog.Hash
	read := tlog.HashReaderFunc(func(indexes []int64) (all []tlog.Hash, _ error) {
		for _, i := range indexes {
			all = append(all, stored[i])
		}
		return all, nil
	})
	for i, leaf := range leaves {
		hashes, err := tlog.StoredHashes(int64(i), []byte(leaf), read)
		must(t, err)
		stored = append(stored, hashes...)
	}
	root, err := tlog.TreeHash(int64(len(leaves)), read)
	must(t, err)
	c := audit.Checkpoint{Origin: fmt.Sprintf("clu_a/ten_a/e%d", epoch), Size: int64(len(leaves)), Root: root}
	sign, vkey := signerFor(t, c.Origin)
	signed, err := sign(c.Text())
	must(t, err)
	return tenantfile.Log{Name: fmt.Sprintf("ten_a/e%d", epoch), Origin: c.Origin, Size: c.Size, Checkpoint: string(signed), Keys: []string{vkey}}
}

// begin starts the export of c and returns the function that signs its trailer.
func (c content) begin(t testing.TB, out io.Writer) (*tenantfile.Writer, func(string) ([]byte, error)) {
	m := tenantfile.Manifest{ID: "exp_1", Created: time.Unix(1_800_000_000, 0).UTC(), Release: "0.4.0", Cluster: "clu_a", Tenant: "ten_a",
		Name: "Bank", Index: 900, CommandVersion: 5, Origin: "clu_a/ten_a/e2"}
	sign, vkey := signerFor(t, m.Origin)
	m.Keys = []string{vkey}
	for _, r := range c.rows {
		if m.Rows(r.Table) == 0 {
			m.Tables = append(m.Tables, tenantfile.Table{Name: r.Table})
		}
		m.Tables[len(m.Tables)-1].Rows++
	}
	for i, leaves := range c.leaves {
		m.Logs = append(m.Logs, signedLog(t, i+1, leaves))
	}
	w, err := tenantfile.NewWriter(out, m, &keys.TenantSecrets{Keys: []keys.TenantSecret{{Version: 1, Key: make([]byte, 32)}}})
	must(t, err)
	return w, sign
}

// plain returns the tar stream of c.
func (c content) plain(t testing.TB) []byte {
	var out bytes.Buffer
	w, sign := c.begin(t, &out)
	for _, r := range c.rows {
		must(t, w.Row(r))
	}
	for _, r := range c.rows {
		if b, ok := c.blobs[string(r.Key)]; ok && b == nil {
			must(t, w.DeletedBlob(string(r.Key)))
		} else if ok {
			must(t, w.Blob(string(r.Key), int64(len(b)), bytes.NewReader(b)))
		}
	}
	for _, leaf := range slices.Concat(c.leaves...) {
		must(t, w.Leaf([]byte(leaf)))
	}
	_, err := w.Finish(sign)
	must(t, err)
	return out.Bytes()
}

func read(plain io.Reader) (c content, r *tenantfile.Reader, err error) {
	if r, err = tenantfile.NewReader(plain); err != nil {
		return c, nil, err
	}
	c = content{blobs: map[string][]byte{}, leaves: make([][]string, len(r.Manifest.Logs))}
	for {
		item, err := r.Next()
		switch item := item.(type) {
		case tenantfile.Row:
			c.rows = append(c.rows, item)
		case *tenantfile.Blob:
			c.blobs[item.Name], err = io.ReadAll(item)
		case tenantfile.DeletedBlob:
			c.blobs[item.Name] = nil
		case tenantfile.Leaf:
			c.leaves[item.Log] = append(c.leaves[item.Log], string(item.Bytes))
		}
		if err == io.EOF {
			return c, r, nil
		} else if err != nil {
			return c, r, err
		}
	}
}

func encrypt(t testing.TB, plain []byte, recipients ...string) []byte {
	var out bytes.Buffer
	w, err := tenantfile.Encrypt(&out, recipients)
	must(t, err)
	_, err = w.Write(plain)
	must(t, errors.Join(err, w.Close()))
	return out.Bytes()
}

func open(file, identity []byte) (content, *tenantfile.Reader, error) {
	plain, err := tenantfile.Decrypt(bytes.NewReader(file), bytes.NewReader(identity))
	if err != nil {
		return content{}, nil, err
	}
	return read(plain)
}

func newIdentity(t testing.TB, postQuantum bool) ([]byte, string) {
	identity, recipient, err := tenantfile.GenerateIdentity(postQuantum)
	must(t, err)
	return identity, recipient
}

func TestRoundTrip(t *testing.T) {
	want := sample(5000) // several members of rows
	for _, postQuantum := range []bool{false, true} {
		first, a := newIdentity(t, postQuantum)
		second, b := newIdentity(t, postQuantum)
		file := encrypt(t, want.plain(t), a, b)
		for _, identity := range [][]byte{first, bytes.ReplaceAll(second, []byte("\n"), []byte("\r\n"))} {
			got, r, err := open(file, identity)
			must(t, err)
			if !reflect.DeepEqual(got, want) {
				t.Error("the content changed")
			}
			if r.Summary.BlobBytes != 11 || r.Summary.DeletedBlobs != 1 || !slices.Equal(r.SignedBy, r.Manifest.Keys) {
				t.Errorf("%+v, signed by %v", r.Summary, r.SignedBy)
			}
		}
	}
}

// The golden file pins format 1: every release must read it, and this one writes the same tar stream.
func TestGolden(t *testing.T) {
	want := sample(2)
	if *update {
		identity, recipient := newIdentity(t, false)
		must(t, os.WriteFile("testdata/identity.txt", identity, 0o644))
		must(t, os.WriteFile("testdata/v1.tar.age", encrypt(t, want.plain(t), recipient), 0o644))
	}
	file, err := os.ReadFile("testdata/v1.tar.age")
	must(t, err)
	identity, err := os.ReadFile("testdata/identity.txt")
	must(t, err)
	got, stored, err := open(file, identity)
	must(t, err)
	_, fresh, err := read(bytes.NewReader(want.plain(t)))
	must(t, err)
	if !reflect.DeepEqual(got, want) || stored.Summary != fresh.Summary {
		t.Errorf("the format changed: digest %x, was %x", fresh.Summary.Digest, stored.Summary.Digest)
	}
}

func TestCutFileIsRefused(t *testing.T) {
	identity, recipient := newIdentity(t, false)
	plain := sample(2).plain(t)
	for n := 0; n < len(plain); n += 64 {
		if _, _, err := read(bytes.NewReader(plain[:n])); !errors.Is(err, tenantfile.ErrIncomplete) {
			t.Fatalf("tar stream cut at %d: %v", n, err)
		}
	}
	file := encrypt(t, sample(300).plain(t), recipient)
	const header, chunk = 184, 64<<10 + 16 // of an age file for one recipient
	for _, n := range []int{1, 30, header - 1, header, header + 1, header + chunk, header + 2*chunk, len(file) - 1} {
		if _, _, err := open(file[:n], identity); !errors.Is(err, tenantfile.ErrIncomplete) {
			t.Errorf("file cut at %d: %v", n, err)
		}
	}
	if _, _, err := open(append(file, 0), identity); err == nil {
		t.Error("a file with a byte appended was accepted")
	}
	failing := errors.New("input/output error")
	if _, _, err := read(io.MultiReader(bytes.NewReader(plain[:4000]), iotest.ErrReader(failing))); !errors.Is(err, failing) {
		t.Errorf("a read error became %v", err)
	}
}

type member struct {
	name string
	data []byte
}

func untar(t testing.TB, plain []byte) (all []member) {
	for r := tar.NewReader(bytes.NewReader(plain)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return all
		}
		must(t, err)
		data, err := io.ReadAll(r)
		must(t, err)
		all = append(all, member{h.Name, data})
	}
}

func retar(t testing.TB, all []member) io.Reader {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, m := range all {
		must(t, w.WriteHeader(&tar.Header{Name: m.name, Size: int64(len(m.data)), Format: tar.FormatUSTAR}))
		_, err := w.Write(m.data)
		must(t, err)
	}
	must(t, w.Close())
	return &out
}

func TestChangedMemberIsRefused(t *testing.T) {
	plain := sample(2).plain(t)
	_, _, err := read(retar(t, untar(t, plain)))
	must(t, err)
	for i, m := range untar(t, plain) {
		for name, change := range map[string]func([]member) []member{
			"dropped":  func(all []member) []member { return slices.Delete(all, i, i+1) },
			"repeated": func(all []member) []member { return slices.Insert(all, i, m) },
			"renamed":  func(all []member) []member { all[i].name = "../" + m.name; return all },
			"extended": func(all []member) []member { all[i].data = append(all[i].data, ' '); return all },
			"changed": func(all []member) []member {
				if len(m.data) == 0 {
					return nil
				}
				all[i].data[len(m.data)/2] ^= 1
				return all
			},
		} {
			if _, _, err := read(retar(t, change(untar(t, plain)))); err == nil {
				t.Errorf("%s was %s, and the export accepted", m.name, name)
			}
		}
	}
}

// The specification promises that sha256sum's output for the members yields the trailer's digest.
func TestDigestFollowsTheSpecification(t *testing.T) {
	all := untar(t, sample(2).plain(t))
	var listing []byte
	for _, m := range all[:len(all)-1] {
		listing = fmt.Appendf(listing, "%x  %s\n", sha256.Sum256(m.data), m.name)
	}
	want := fmt.Sprintf("gatehouse/tenant-export/v1\nclu_a/ten_a/e2\nexp_1\n%x\n11\n1\n\n", sha256.Sum256(listing))
	if got := string(all[len(all)-1].data); !strings.HasPrefix(got, want) {
		t.Errorf("the trailer is\n%s\nand not\n%s", got, want)
	}
}

func TestWrongFileOrKey(t *testing.T) {
	identity, recipient := newIdentity(t, false)
	other, _ := newIdentity(t, false)
	plain := sample(2).plain(t)
	newer := untar(t, plain)
	newer[0].data = []byte(`{"format": 2, "tables": 7}`)
	newerPlain, err := io.ReadAll(retar(t, newer))
	must(t, err)
	for name, c := range map[string]struct {
		file, identity []byte
		want           error
	}{
		"empty":         {nil, identity, tenantfile.ErrNotExport},
		"unencrypted":   {plain, identity, tenantfile.ErrNotExport},
		"other content": {encrypt(t, bytes.Repeat([]byte("text"), 500), recipient), identity, tenantfile.ErrNotExport},
		"other key":     {encrypt(t, plain, recipient), other, tenantfile.ErrIdentity},
		"newer format":  {encrypt(t, newerPlain, recipient), identity, tenantfile.ErrVersion},
	} {
		_, _, err := open(c.file, c.identity)
		assert.ErrorIs(t, err, c.want, name)
	}
}

func TestBadRecipients(t *testing.T) {
	identity, classic := newIdentity(t, false)
	_, hybrid := newIdentity(t, true)
	secret := strings.Fields(string(identity))[4]
	for name, all := range map[string][]string{
		"none": nil, "empty": {""}, "mistyped": {classic[:len(classic)-1]}, "secret": {secret}, "mixed": {classic, hybrid},
		"too many": slices.Repeat([]string{classic}, tenantfile.MaxRecipients+1),
	} {
		err := tenantfile.CheckRecipients(all)
		assert.ErrorIs(t, err, tenantfile.ErrRecipient, name)
		assert.NotContains(t, err.Error(), secret, name)
	}
}

func TestWriterRefusesWhatTheManifestDoesNotList(t *testing.T) {
	c := sample(2)
	w, sign := c.begin(t, io.Discard)
	if w.Row(c.rows[1]) == nil || w.Leaf([]byte("{}")) == nil {
		t.Error("an item was accepted out of order")
	}
	if _, err := w.Finish(sign); err == nil {
		t.Error("an incomplete export was signed")
	}
	w, _ = c.begin(t, io.Discard)
	for _, r := range c.rows {
		must(t, w.Row(r))
	}
	if err := w.Blob(string(c.rows[len(c.rows)-3].Key), 3, strings.NewReader("rot")); !errors.Is(err, tenantfile.ErrDamaged) {
		t.Errorf("a damaged blob: %v", err)
	}
}

func FuzzReader(f *testing.F) {
	want := sample(2)
	f.Add(want.plain(f))
	f.Fuzz(func(t *testing.T, plain []byte) {
		got, _, err := read(bytes.NewReader(plain))
		known := []error{tenantfile.ErrNotExport, tenantfile.ErrIncomplete, tenantfile.ErrDamaged, tenantfile.ErrVersion}
		switch {
		case err == nil && !reflect.DeepEqual(got, want):
			t.Error("other content passed under the signature")
		case err != nil && !slices.ContainsFunc(known, func(e error) bool { return errors.Is(err, e) }):
			t.Errorf("untyped error: %v", err)
		}
	})
}
