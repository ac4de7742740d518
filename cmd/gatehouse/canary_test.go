package main_test

import (
	"bytes"
	"encoding/base64"
	endian "encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"gatehouse/store/testtier"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// canary is something that must never be found in the clear.
type canary struct {
	name  string
	value []byte
}

// encodings returns the encodings in which a value might leak.
func (c canary) encodings() map[string][]byte {
	all := map[string][]byte{
		"raw": c.value, "hex": []byte(hex.EncodeToString(c.value)), "HEX": []byte(strings.ToUpper(hex.EncodeToString(c.value))),
		"UTF-16LE": encodeUTF16(c.value, endian.LittleEndian), "UTF-16BE": encodeUTF16(c.value, endian.BigEndian),
	}
	for shift := range 3 {
		for name, e := range map[string]*base64.Encoding{"base64": base64.RawStdEncoding, "base64url": base64.RawURLEncoding} {
			text := e.EncodeToString(append(make([]byte, shift), c.value...))
			// The first and last characters include bits of the neighbouring bytes.
			all[fmt.Sprintf("%s shifted by %d", name, shift)] = []byte(text[(8*shift+5)/6 : len(text)-1])
		}
	}
	return all
}

func encodeUTF16(b []byte, order endian.AppendByteOrder) (out []byte) {
	for _, u := range utf16.Encode([]rune(string(b))) {
		out = order.AppendUint16(out, u)
	}
	return out
}

// canarySet is a set of canaries.
type canarySet []canary

func (c *canarySet) add(name string, values ...string) {
	for _, v := range values {
		c.addBytes(name, []byte(v))
	}
}

func (c *canarySet) addBytes(name string, v []byte) {
	if len(v) >= 6 { // a shorter one is found by chance
		*c = append(*c, canary{name, v})
	}
}

// find returns the canaries in b, with their encodings.
func (c canarySet) find(where string, b []byte) (found []string) {
	b = withoutZeros(b)
	for _, one := range c {
		for form, v := range one.encodings() {
			if bytes.Contains(b, v) {
				found = append(found, fmt.Sprintf("%s holds the %s (%s)", where, one.name, form))
			}
		}
	}
	slices.Sort(found)
	return found
}

// withoutZeros drops a file's all-zero blocks, which are most of a fresh database.
func withoutZeros(b []byte) []byte {
	var zeros [4096]byte
	out := make([]byte, 0, min(len(b), 1<<20))
	for block := range slices.Chunk(b, len(zeros)) {
		if !bytes.Equal(block, zeros[:len(block)]) {
			out = append(out, block...)
		}
	}
	return out
}

// findIn searches the names and contents of all files below a directory, which must have at least the given number.
func (c canarySet) findIn(t *testing.T, dir string, least int) (found []string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		files++
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		found = append(found, c.find("the name "+path, []byte(path))...)
		found = append(found, c.find(path, b)...)
		found = append(found, c.find(path+", decompressed,", decompressed(t, b))...)
		return nil
	})
	require.NoError(t, err, "%d files in %s", files, dir)
	require.GreaterOrEqual(t, files, least, "%d files in %s: files", files, dir)
	return found
}

// decompressed returns the content of all Zstandard frames in b, because compression would hide a canary too.
func decompressed(t *testing.T, b []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	for {
		i := bytes.Index(b, []byte{0x28, 0xb5, 0x2f, 0xfd}) // RFC 8878, 3.1.1
		if i < 0 {
			return out.Bytes()
		}
		r, err := zstd.NewReader(bytes.NewReader(b[i:]), zstd.WithDecoderConcurrency(1))
		require.NoError(t, err)
		_, _ = r.WriteTo(&out) // it ends with an error at the first bytes that are no frame
		r.Close()
		b = b[i+1:]
	}
}

// addPersonalData adds a document's identifying values.
func (c *canarySet) addPersonalData(t *testing.T, document string) {
	t.Helper()
	type date struct{ ISO string }
	read := decodeOne[struct {
		MRZ struct {
			Lines  []string
			Fields struct {
				Surname       string
				GivenNames    string `json:"given_names"`
				Number        string
				Birth, Expiry date
			}
		}
	}](t, mustRun(t, "document", "read", "--no-text", document, "--json")).MRZ
	f := read.Fields
	if len(f.Surname) < 6 {
		require.GreaterOrEqual(t, len(f.GivenNames), 6, "the document has no canaries")
	}
	require.GreaterOrEqual(t, len(f.Number), 6, "the document has no canaries: length of Number")
	require.NotEmpty(t, f.Birth.ISO, "the document has no canaries: Birth.ISO")
	require.NotEmpty(t, f.Expiry.ISO, "the document has no canaries: Expiry.ISO")
	c.add("lines of the document", read.Lines...)
	for _, name := range []string{f.Surname, f.GivenNames} {
		c.add("name of the person", name, strings.ToLower(name), strings.ToUpper(name[:1])+strings.ToLower(name[1:]))
	}
	c.add("number of the document", f.Number)
	c.add("date of birth", f.Birth.ISO)
	c.add("date of expiry", f.Expiry.ISO)
}

// addBiometricData adds a picture's bytes and runs of its template.
func (c *canarySet) addBiometricData(t *testing.T, file string) {
	t.Helper()
	b := readFile(t, file)
	c.addBytes("bytes of "+filepath.Base(file), b[len(b)/2:len(b)/2+64])
	e := decodeOne[struct{ Embedding []float32 }](t, mustRun(t, "face", "embed", file, "--json")).Embedding
	for i := 0; i+4 <= len(e); i += 64 { // four at a time: the last bit of one may differ from run to run
		var run []byte
		for _, v := range e[i : i+4] {
			run = endian.LittleEndian.AppendUint32(run, math.Float32bits(v))
		}
		c.addBytes("template of "+filepath.Base(file), run)
	}
}

const (
	reference       = "kanarienvogel.7301@kunde.example"
	wrongPassphrase = "korrekt Pferd Batterie Bueroklammer"
	reviewerNote    = "Zwillingsbruder von Kundin 5581"
)

func TestNothingIsInTheClear(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	var c canarySet
	c.addPersonalData(t, passport)
	c.addBiometricData(t, obama2)
	c.add("subject_ref", reference)
	c.add("note of a reviewer", reviewerNote)
	c.add("passphrase", passphrase, wrongPassphrase)
	s := startNode(t, "--log-level", "debug", "--log-format", "json")
	c.add("setup code", s.SetupCode, strings.ReplaceAll(s.SetupCode, "-", ""))
	s.createClient(t, "branch", "operator", "auditor")
	s.createClient(t, "office", "compliance")
	for _, profile := range []string{"admin", "branch", "office"} {
		key := s.key(t, profile)
		c.add("key of "+profile, key, strings.TrimPrefix(key, "gh_"))
	}
	backup, backupKeys := t.TempDir(), t.TempDir()
	recovery := decodeOne[struct{ Secret string }](t, mustRun(t, "backup", "secret", "--json")).Secret
	c.add("recovery secret", recovery, strings.ReplaceAll(recovery, "-", ""))
	s.runAs(t, "admin", "backup", "enable", "--to", backup, "--keys-to", backupKeys, "--secret-file", s.secretFile(t, "recovery", recovery)).requireSuccess(t)
	var said strings.Builder // error messages that callers received
	wrong := func(profile string, args ...string) {
		o := s.runAs(t, profile, append(args, "--json")...)
		if o.code == 0 {
			t.Errorf("gatehouse %q: it went well", args)
		}
		said.WriteString(o.stdout + o.stderr)
	}

	made := s.verify(t, "branch", "--subject-ref-file", s.secretFile(t, "reference", reference))
	kept := s.verify(t, "branch", "--subject-ref-file", s.secretFile(t, "reference", "2."+reference))
	for _, args := range [][]string{
		{"session", "result", made.ID, "--purpose", "review"},
		{"session", "evidence", made.ID, "selfie", "--purpose", "review", "--out", filepath.Join(s.dir, "picture")},
		{"subject", "get", made.Subject, "--purpose", "compliance"},
	} {
		if o := s.runAs(t, "office", args...); o.code != 0 {
			t.Errorf("gatehouse %q: %+v", args, o)
		}
	}
	if o := s.runAs(t, "office", "subject", "get", made.Subject, "--purpose", "compliance"); !strings.Contains(o.stdout, reference) {
		t.Errorf("the subject's reference is not what was given: %+v", o)
	}
	taken := runJSON[struct{ ID, Session string }](t, s, "office", "case", "next")
	runJSON[struct{ ID string }](t, s, "office", "case", "decide", taken.ID,
		"--outcome", "approved", "--reason", "other_on_file", "--note-file", s.secretFile(t, "note", reviewerNote))
	o := s.runAs(t, "office", "case", "show", taken.ID, "--purpose", "review")
	assert.Equal(t, kept.ID, taken.Session, "the case of %s: taken.Session", kept.ID)
	assert.Contains(t, o.stdout, reviewerNote, "the case of %s", kept.ID)
	s.runAs(t, "admin", "backup", "now").requireSuccess(t) // before the erasure, so that the backup holds both people
	s.sendBadRequests(t, &said, kept)
	wrong("branch", "session", "evidence", kept.ID, "selfie", "--purpose", "review", "--out", filepath.Join(s.dir, "not"))
	wrong("branch", "session", "put", kept.ID, "selfie", biden)
	wrong("branch", append([]string{"session", "create", "--subject-ref-file", s.secretFile(t, "long", strings.Repeat(reference, 9))}, consentFlags...)...)
	if o := s.runAs(t, "office", "subject", "erase", made.Subject, "--reason", "subject_request", "--yes"); o.code != 0 {
		t.Errorf("subject erase: %+v", o)
	}
	wrong("office", "session", "result", made.ID, "--purpose", "review")

	runJSON[addedSlot](t, s, "admin", "seal", "add", "passphrase", "--passphrase-file", s.secretFile(t, "right", passphrase))
	shares := runJSON[addedSlot](t, s, "admin", "seal", "add", "shamir", "--threshold", "2", "--shares", "3").Shares
	c.add("share", shares...)
	bundles := map[string]string{"open": s.supportBundle(t, "--data", s.Data)}
	runJSON[sealJSON](t, s, "admin", "seal")
	bundles["sealed"] = s.supportBundle(t)
	wrong("admin", "unseal", "--passphrase-file", s.secretFile(t, "wrong", wrongPassphrase))
	runJSON[sealJSON](t, s, "admin", "unseal", "--share-file", s.secretFile(t, "share", shares[0]))
	wrong("admin", "unseal", "--share-file", s.secretFile(t, "share", shares[0]))
	wrong("admin", "unseal", "--share-file", s.secretFile(t, "share", shares[1][:len(shares[1])-1]+"-"))
	runJSON[sealJSON](t, s, "admin", "unseal", "--passphrase-file", s.secretFile(t, "right", passphrase))

	code, metrics := s.get(t, "/metrics", s.key(t, "admin"))
	require.Equal(t, http.StatusOK, code, "metrics: code")
	require.Contains(t, metrics, "gatehouse_", "metrics")
	tenant := s.runAs(t, "branch", "audit", "tail", "--from", "0", "--json")
	system := s.runAs(t, "admin", "audit", "tail", "--from", "0", "--log", "system", "--json")
	require.Contains(t, tenant.stdout, "decision.make", "audit tail")
	require.Contains(t, system.stdout, "seal.unseal.failed", "audit tail")
	s.stop(t)
	if !strings.Contains(s.log.String(), `"level":"DEBUG"`) {
		t.Error("the log is not at level debug")
	}

	bundles["stopped"] = s.supportBundle(t, "--data", s.Data, "--log", s.secretFile(t, "log", s.log.String()))
	// A backup leaves the servers, so it must also hide what the data directory may show.
	outside := slices.Clone(c)
	outside.add("audit log", "decision.make")
	outside.add("id of a session", kept.ID)
	found := slices.Concat(c.findIn(t, s.Data, 10), outside.findIn(t, backup, 6), outside.findIn(t, backupKeys, 1))
	for state, text := range bundles {
		found = append(found, c.find("the support bundle of a node that is "+state, []byte(text))...)
	}
	for where, text := range map[string]string{"the log": s.log.String(), "the metrics": metrics, "a problem": said.String(),
		"the tenant's log": tenant.stdout, "the system log": system.stdout} {
		found = append(found, c.find(where, []byte(text))...)
	}
	for _, f := range found {
		t.Errorf("personal data in plain text: %v", f)
	}
	c.assertPlantedAreFound(t, s.Data)
}

// sendBadRequests sends what a node must refuse, with personal values in it.
func (s *testNode) sendBadRequests(t *testing.T, said *strings.Builder, kept sessionJSON) {
	t.Helper()
	branch := s.key(t, "branch")
	for _, path := range []string{"/v1/sessions/" + reference, "/v1/sessions/" + kept.ID + "/evidence/" + reference,
		"/v1/sessions?cursor=" + reference, "/" + reference} {
		code, body := s.get(t, path, branch)
		assert.GreaterOrEqual(t, code, 400, "%s: code", path)
		said.WriteString(body)
	}
	if code, body := s.get(t, "/v1/sessions", branch[:len(branch)-1]); code != http.StatusUnauthorized {
		t.Errorf("a key that is cut off: %d", code)
	} else {
		said.WriteString(body)
	}
	noPicture := s.secretFile(t, "note.jpg", "\xff\xd8\xff"+reference) // begins as a JPEG does
	o := s.runAs(t, "branch", append([]string{"session", "verify", "--document", passport, "--selfie", noPicture, "--json", "--wait", "20s"},
		consentFlags...)...)
	said.WriteString(o.stdout + o.stderr)
}

// assertPlantedAreFound checks that find works: it plants a canary in each encoding, and one in a copy of the node's
// database.
func (c canarySet) assertPlantedAreFound(t *testing.T, data string) {
	t.Helper()
	noise := readFile(t, filepath.Join(data, "keyring"))
	for _, one := range c {
		for form, v := range one.encodings() {
			if found := c.find("noise", slices.Concat(noise, v, noise)); len(found) == 0 {
				t.Errorf("the %s as %s is not found", one.name, form)
			}
		}
		text := base64.StdEncoding.EncodeToString(slices.Concat(noise[:4], one.value, noise[:5]))
		if len(c.find("base64", []byte(text))) == 0 {
			t.Errorf("the %s within base64 is not found", one.name)
		}
		b, err := json.Marshal(map[string][]byte{"x": one.value})
		require.NoError(t, err, "the %s within JSON is not found", one.name)
		assert.NotEmpty(t, c.find("JSON", b), "the %s within JSON is not found: find", one.name)
	}
	packed := zstd.EncodeTo(nil, bytes.Repeat([]byte(reference), 9))
	if len(c.find("a frame", decompressed(t, slices.Concat(noise, packed, noise)))) == 0 {
		t.Error("a compressed canary is not found")
	}
	dir := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, os.CopyFS(dir, os.DirFS(data)))
	state := readFile(t, filepath.Join(dir, "state.db"))
	copy(state[len(state)-5000:], reference)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "state.db"), state, 0o600))
	found := c.findIn(t, dir, 10)
	require.Len(t, found, 1, "one canary in a copy: found %q: found", found)
	assert.Contains(t, found[0], "state.db holds the subject_ref (raw)", "one canary in a copy: found %q", found)
}
