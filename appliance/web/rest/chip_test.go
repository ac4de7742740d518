package rest_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip"
	"gatehouse/store/testtier"
)

func openZIP(t *testing.T, b []byte) *zip.Reader {
	t.Helper()
	z, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	require.NoError(t, err)
	return z
}

func nonceOf(t *testing.T, c *appliancetest.Client, session string) string {
	t.Helper()
	return c.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "chip_nonce")
}

func chipVerification(t *testing.T, parts ...appliancetest.Part) *appliancetest.Body {
	p := appliancetest.Evidence(t)
	return appliancetest.Form(t, append(parts, appliancetest.Part{Name: "session", Bytes: []byte(appliancetest.Request("with a chip"))},
		appliancetest.Part{Name: "document_front", Bytes: p.Document}, appliancetest.Part{Name: "selfie", Bytes: p.Selfie})...)
}

// A chip answers the session's nonce, outlasts a retake, decides the assurance, and is evidence like any other.
func TestChipExchange(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	staff, p := home.Key(t, access.Compliance), appliancetest.Evidence(t)
	made := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 201)
	id, nonce := made.Text(t, "id"), made.Text(t, "chip_nonce")
	path := "/v1/sessions/" + id
	require.Len(t, nonce, 2*chip.NonceSize, "the nonce %q is not the session's own: nonce", nonce)
	require.Equal(t, nonceOf(t, op, id), nonce, "the nonce %q is not the session's own: nonce", nonce)
	require.NotEqual(t, nonceOf(t, op, op.Create(t)), nonce, "the nonce %q is not the session's own: nonce", nonce)
	files := appliancetest.Answered(t, appliancetest.Chip(t), nonce)
	evidence := op.PutChip(t, id, files).Want(t, 200).Text(t, "id")
	again := op.PutChip(t, id, files).Want(t, 200)
	assert.Equal(t, evidence, again.Text(t, "id"), "the same reading counts again: id")
	assert.Equal(t, 1.0, again.Number(t, "tries"), "the same reading counts again: tries")
	op.Put(t, id, "document_front", p.Document[:len(p.Document)/2]).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	if a := op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200); a.Text(t, "state") != "collecting" {
		t.Fatalf("no retake: %s", a.Body)
	}
	op.Put(t, id, "document_front", p.Document).Want(t, 200)
	a := op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.Equal(t, "chip", a.Text(t, "decision.assurance.document"), "decision.assurance.document")
	assert.Equal(t, "true", a.Text(t, "decision.assurance.cloning_excluded"), "decision.assurance.cloning_excluded")
	assert.Equal(t, evidence, a.Text(t, "chip.id"), "chip.id")

	staff.Do(t, "GET", path+"/evidence/chip", nil, purpose).Refused(t, "not-found")
	staff.Do(t, "GET", path+"/evidence/selfie?evidence="+evidence, nil, purpose).Refused(t, "not-found")
	kept := staff.Do(t, "GET", path+"/chip", nil, purpose).Want(t, 200).Body
	got, err := chip.ReadDir(openZIP(t, kept))
	require.NoError(t, err, "other files came back")
	assert.Equal(t, files, got, "other files came back: ReadDir")
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 4, counts["session.evidence.add"], "the log has %v: counts[session.evidence.add]", counts)
	assert.Equal(t, 1, counts["access.evidence"], "the log has %v: counts[access.evidence]", counts)
	subject := "/v1/subjects/" + a.Text(t, "subject")
	copied := openZIP(t, staff.Do(t, "GET", subject+"/export", nil, purpose).Want(t, 200).Body)
	b, err := fs.ReadFile(copied, id+"/chip.zip")
	require.NoError(t, err, "the data copy lacks the chip")
	assert.Equal(t, kept, b, "the data copy lacks the chip: ReadFile")
	erased := staff.Do(t, "DELETE", subject+"?reason=subject_request", nil).Want(t, 200)
	assert.Equal(t, 3.0, erased.Number(t, "evidence_removed"), "evidence_removed: %s", erased.Body)
	staff.Do(t, "GET", path+"/chip", nil, purpose).Refused(t, "subject-erased")
}

// A response that was recorded in one session proves nothing in another.
func TestChipResponseOfAnotherSession(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	id := op.Filled(t)
	op.PutChip(t, id, appliancetest.Answered(t, appliancetest.Chip(t), nonceOf(t, op, op.Create(t)))).Want(t, 200)
	a := op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "review", a.Text(t, "state"), "state")
	assert.NotEqual(t, "true", a.Text(t, "decision.assurance.cloning_excluded"), "decision.assurance.cloning_excluded")
}

// Only a correct response clears a wrong one, whether the checks or a reviewer reopened the session.
func TestRetakeKeepsASuspectedClone(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	reviewer, p, files := home.Key(t, access.Reviewer), appliancetest.Evidence(t), appliancetest.Chip(t)
	submit := func(id, state string) *appliancetest.Response {
		t.Helper()
		a := op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
		if a.Text(t, "state") != state {
			t.Fatalf("not %s: %s", state, a.Body)
		}
		return a
	}
	readAgain := func(id, of string, reading chip.Files) *appliancetest.Response {
		t.Helper()
		reviewer.Do(t, "POST", "/v1/cases/"+of+"/claim", nil).Want(t, 200)
		reviewer.Do(t, "POST", "/v1/cases/"+of+"/retake", appliancetest.JSON(`{"pictures": [{"slot": "document_front"}]}`)).Want(t, 200)
		op.PutChip(t, id, reading).Want(t, 200)
		op.Put(t, id, "document_front", p.Document).Want(t, 200)
		return submit(id, "review")
	}
	wantSuspected := func(a *appliancetest.Response) {
		t.Helper()
		c := reviewer.Do(t, "GET", "/v1/cases/"+a.Text(t, "case"), nil, purpose).Want(t, 200)
		assert.Equal(t, "visual", a.Text(t, "decision.assurance.document"), "the suspicion is gone: decision.assurance.document")
		assert.Contains(t, string(c.Body), "chip.copy", "the suspicion is gone")
	}
	wrong := appliancetest.Answered(t, files, "0102030405060708")

	id := op.Filled(t)
	op.PutChip(t, id, wrong).Want(t, 200)
	of := submit(id, "review").Text(t, "case")
	wantSuspected(readAgain(id, of, files))
	correct := appliancetest.Answered(t, files, nonceOf(t, op, id))
	correct.Response = append(correct.Response, 0x90, 0) // as some readers leave it
	if a := readAgain(id, of, correct); a.Text(t, "decision.assurance.cloning_excluded") != "true" {
		t.Errorf("a correct response does not count: %s", a.Body)
	}

	home, op = newOperator(t)
	reviewer, id = home.Key(t, access.Reviewer), op.Create(t)
	op.PutChip(t, id, wrong).Want(t, 200)
	op.Put(t, id, "document_front", p.Selfie).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	submit(id, "collecting")
	op.PutChip(t, id, files).Want(t, 200)
	op.Put(t, id, "document_front", p.Document).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	wantSuspected(submit(id, "review"))
}

func TestChipInOneCall(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	files := appliancetest.Chip(t)
	verify := func(parts ...appliancetest.Part) *appliancetest.Response {
		return op.Do(t, "POST", "/v1/verifications?wait=30s", chipVerification(t, parts...), "Idempotency-Key: visit")
	}
	verify(appliancetest.ChipParts(appliancetest.Answered(t, files, "0102030405060708"))...).Refused(t, "bad-value")
	verify(appliancetest.ChipParts(files)[1:]...).Refused(t, "not-a-chip")
	if all := op.Do(t, "GET", "/v1/sessions", nil).Want(t, 200); bytes.Contains(all.Body, []byte("submitted_at")) {
		t.Errorf("half a chip was judged: %s", all.Body)
	}
	a := verify(appliancetest.ChipParts(files)...).Want(t, 200)
	assert.Equal(t, "visual", a.Text(t, "decision.assurance.document"), "the assurance without the proof that the files announce")
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	again := verify(appliancetest.ChipParts(files)...).Want(t, 200)
	assert.Equal(t, a.Text(t, "chip.id"), again.Text(t, "chip.id"), "chip.id: %s", again.Body)
	verify().Refused(t, "idempotency-key-reused")
}

// A refused upload stores nothing and uses no try.
func TestChipRefusals(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	op, files := home.Key(t, access.Operator), appliancetest.Chip(t)
	id := op.Create(t)
	with := func(name string, data []byte) chip.Files {
		changed := chip.Files{Data: maps.Clone(files.Data), Response: []byte("a response")}
		if changed.Data[name] = data; data == nil {
			delete(changed.Data, name)
		}
		return changed
	}
	for _, name := range []string{chip.SOD, chip.DG1, chip.DG2, chip.DG15} {
		whole := files.Data[name]
		op.PutChip(t, id, with(name, nil)).Refused(t, "not-a-chip")
		op.PutChip(t, id, with(name, whole[:len(whole)-1])).Refused(t, "not-a-chip")
	}
	op.PutChip(t, id, with("picture", appliancetest.Evidence(t).Document)).Refused(t, "not-a-chip")
	op.PutChip(t, id, with("large", make([]byte, chip.MaxFileSize+1))).Refused(t, "too-large")
	op.PutChip(t, id, files, appliancetest.Part{Name: "nonce", Bytes: []byte("01020304")}).Refused(t, "unknown-member")
	for _, response := range [][]byte{{}, {0x6d, 0}} {
		op.PutChip(t, id, files, appliancetest.Part{Name: "chip_response", Bytes: response}).Refused(t, "not-a-chip")
	}
	op.Put(t, id, "chip", files.Data[chip.SOD]).Refused(t, "bad-value")
	for _, tag := range []byte{0x63, 0x76} { // DG3 and DG4
		biometric := slices.Concat([]byte{tag}, files.Data[chip.DG2][1:])
		a := op.PutChip(t, id, with("other", biometric)).Refused(t, "not-a-chip")
		assert.Contains(t, a.Text(t, "detail"), "fingerprints")
		op.PutChip(t, id, files, appliancetest.Part{Name: "chip_response", Bytes: biometric}).Refused(t, "not-a-chip")
		op.Put(t, id, "selfie", biometric).Refused(t, "not-a-picture")
		op.Do(t, "POST", "/v1/verifications", chipVerification(t, appliancetest.ChipParts(with("other", biometric))...)).Refused(t, "not-a-chip")
	}
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Zero(t, counts["session.evidence.add"], "something was stored: counts[session.evidence.add]")
	assert.Equal(t, 1, counts["session.create"], "something was stored: counts[session.create]")
	for _, nonce := range []string{"0000000000000001", "0000000000000002", "0000000000000003"} {
		op.PutChip(t, id, appliancetest.Answered(t, files, nonce)).Want(t, 200)
	}
	op.PutChip(t, id, files).Refused(t, "tries-used-up")

	simulated := n.TestTenant(t, "specimens").Key(t, access.Operator)
	simulated.PutChip(t, simulated.Create(t), files).Refused(t, "not-a-specimen")
}
