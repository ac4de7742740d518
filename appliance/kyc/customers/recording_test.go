package customers_test

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func countBlobs(t *testing.T, b *banktest.Bank) (n int) {
	require.NoError(t, b.Cluster.Store.Blobs.WalkAfter(t.Context(), "", func(string, int64) error { n++; return nil }), "counting blobs")
	return n
}

func TestRecordingIsReadFromAnyPositionAndLoggedOnce(t *testing.T) {
	b := banktest.New(t)
	s, file := b.Onboard("K-1", emeka), banktest.Recording(2*state.PartBytes+5)
	a := b.Record(s, file)
	assert.EqualValues(t, len(file), a.Bytes(), "its size")
	assert.Equal(t, "Call of 4-1-2027.mp4", a.FileName(), "its name")

	reviewer := b.Reviewer
	watch := func(purpose string) {
		reviewer.Purpose = purpose
		_, f, err := b.Subjects.OpenAttachment(t.Context(), reviewer, s.Id, a.Id, 0)
		require.NoError(t, err, "opening")
		defer f.Close()
		for _, at := range []int64{state.PartBytes - 3, 0, 2 * state.PartBytes} {
			_, err := f.Seek(at, io.SeekStart)
			require.NoError(t, err, "seeking")
			got, err := io.ReadAll(f)
			require.NoError(t, err, "reading")
			require.True(t, bytes.Equal(file[at:], got), "the bytes from %d", at)
		}
	}
	for range 3 {
		watch("review")
		b.Cluster.Advance(10 * time.Minute)
	}
	assert.Len(t, b.Events(audit.AccessEvidence), 1, "events of one viewing")
	watch("audit")
	b.Cluster.Advance(time.Hour)
	watch("review")
	assert.Len(t, b.Events(audit.AccessEvidence), 3, "events after another purpose, and another hour")

	_, _, err := b.Subjects.OpenAttachment(t.Context(), b.Operator, s.Id, a.Id, 0)
	assert.ErrorContains(t, err, "only reviewers", "the operator's download")
	assert.True(t, b.DataCopy(s)[s.Id+"/attachment-1.mp4"] == string(file), "the recording in the data copy")

	before := countBlobs(t, b)
	_, err = b.Subjects.RemoveAttachment(t.Context(), b.Officer, s.Id, a.Id)
	require.NoError(t, err, "removing")
	assert.Equal(t, before-3, countBlobs(t, b), "blobs after that")
}

func TestRefusedRecordingLeavesNothing(t *testing.T) {
	b := banktest.New(t)
	s, file := b.Onboard("K-1", emeka), banktest.Recording(2*state.PartBytes)
	attach := func(b *banktest.Bank, session string, parts ...io.Reader) error {
		_, err := b.Subjects.Attach(t.Context(), b.Operator, session, customers.AttachmentInfo{Name: "call"}, io.MultiReader(parts...))
		return err
	}
	before := countBlobs(t, b)
	assert.ErrorIs(t, attach(b, s.Id, bytes.NewReader(file), iotest.ErrReader(io.ErrUnexpectedEOF)), io.ErrUnexpectedEOF, "a body that breaks off")
	assert.ErrorContains(t, attach(b, s.Id, strings.NewReader("RIFF....AVI LIST")), "MP4, MOV, WebM or Matroska", "another container")
	assert.ErrorContains(t, attach(b, s.Id, strings.NewReader("%PDF-1.7")), "only recordings", "an operator's PDF")
	assert.Equal(t, before, countBlobs(t, b), "blobs after these")

	erase := readerFunc(func([]byte) (int, error) {
		require.NoError(t, b.Erase(s), "erasing")
		return 0, io.EOF
	})
	assert.ErrorContains(t, attach(b, s.Id, bytes.NewReader(file), erase), "erased", "an erasure during the upload")
	assert.Zero(t, countBlobs(t, b), "blobs after the erasure")

}

func TestRulesCanAskForARecording(t *testing.T) {
	b := banktest.New(t)
	b.SetRules(1, "rules: [{id: bank.video, when: '!has_recording', outcome: review, reason: bank.video, text: no recording}]\n")
	assert.Equal(t, []string{"bank.video"}, b.Verify("K-1", emeka.Passport(), emeka.Selfie()).Reasons, "without one")

	s := b.Create(state.KindIdentity, "K-2")
	b.Record(s, banktest.Recording(state.PartBytes+1))
	s = b.Submit(s, banktest.Ingrid.Passport(), banktest.Ingrid.Selfie())
	assert.Equal(t, state.Approved, s.State, "with one: %v", s.Reasons)
	assert.Equal(t, "attended", s.Decision.Assurance.Presence, "the presence, which it does not raise")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-2", banktest.Ingrid.Selfie()).State, "a re-authentication without one")
}

func TestRecordingsCanHaveTheirOwnRetention(t *testing.T) {
	for name, c := range map[string]struct {
		periods               *command.Periods
		pictures, ofRecording int // after two months
	}{
		"as pictures": {&command.Periods{Pictures: 1}, 0, 0},
		"shorter":     {&command.Periods{Pictures: 12, Recordings: 1}, 2, 0},
		"longer":      {&command.Periods{Pictures: 1, Recordings: 12}, 0, 2},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			free, held := b.Onboard("K-1", emeka), b.Onboard("K-2", banktest.Ingrid)
			b.Record(free, banktest.Recording(state.PartBytes+1))
			b.Record(held, banktest.Recording(state.PartBytes+1))
			b.EndRelationship(free)
			b.EndRelationship(held)
			hold := &command.Hold{Object: held.Id, Subject: held.Subject, Reason: []byte("sealed")}
			b.Cluster.Do(command.Type_SET_HOLD, kyctest.Bank, &command.SetHold{Hold: hold})
			c.periods.Templates, c.periods.Results = 60, 60
			b.KeepFor(c.periods)
			b.Pass(62 * 24 * time.Hour)

			left := b.Cluster.Session(free.Id).Evidence
			assert.Len(t, state.Pictures(left), c.pictures, "pictures")
			assert.Len(t, left, c.pictures+c.ofRecording, "pictures and the recording's parts")
			assert.Len(t, b.Cluster.Session(held.Id).Evidence, 4, "evidence under a hold")
		})
	}
}

func TestDeclaredSizeThatCannotFitIsRefusedAtOnce(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Cluster.Store.HasSpace = func(bytes uint64) bool { return bytes < 300<<20 }
	for size, want := range map[int64]string{600 << 20: "disk", state.MaxRecordingBytes + 1: "too large"} {
		file := io.MultiReader(bytes.NewReader(banktest.Recording(8192)), iotest.ErrReader(io.ErrNoProgress))
		_, err := b.Subjects.Attach(t.Context(), b.Operator, s.Id, customers.AttachmentInfo{Name: "call", DeclaredBytes: size}, file)
		assert.ErrorContains(t, err, want, "%d bytes", size)
	}
}

func TestMatroskaKeepsItsType(t *testing.T) {
	b := banktest.New(t)
	s, file := b.Onboard("K-1", emeka), "\x1a\x45\xdf\xa3\x9f\x42\x86\x81\x01\x42\x82\x88matroska"
	a, err := b.Subjects.Attach(t.Context(), b.Operator, s.Id, customers.AttachmentInfo{Name: "call"}, strings.NewReader(file))
	require.NoError(t, err, "attaching")
	assert.Equal(t, "video/x-matroska", a.Class, "the type")
	assert.Equal(t, file, b.DataCopy(s)[s.Id+"/attachment-1.mkv"], "the recording in the data copy")
}
