package state_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Each required field of a blocklist entry is checked separately.
func TestAMalformedBlockIsRefused(t *testing.T) {
	for name, change := range map[string]func(*command.Block){
		"no entry":                      func(p *command.Block) { p.Blocked = nil },
		"no subject":                    func(p *command.Block) { p.Subject = nil },
		"no template":                   func(p *command.Block) { p.Template = nil },
		"no id":                         func(p *command.Block) { p.Blocked.Id = "" },
		"an id that ends a key":         func(p *command.Block) { p.Blocked.Id = "blk\x00" },
		"another tenant's entry":        func(p *command.Block) { p.Blocked.Tenant = "ten_b" },
		"another tenant's subject":      func(p *command.Block) { p.Subject.Tenant = "ten_b" },
		"a subject without a name":      func(p *command.Block) { p.Blocked.Subject, p.Subject.Id = "", "" },
		"another subject":               func(p *command.Block) { p.Subject.Id = "sub_x" },
		"a subject without a key":       func(p *command.Block) { p.Subject.Key = nil },
		"a subject with a reference":    func(p *command.Block) { p.Subject.Reference = hash("customer 7") },
		"a subject with sealed text":    func(p *command.Block) { p.Subject.Sealed = []byte("sealed") },
		"a subject that was erased":     func(p *command.Block) { p.Subject.ErasedNs = 1 },
		"a template of something else":  func(p *command.Block) { p.Template.Session = "ses_1" },
		"a template without a model":    func(p *command.Block) { p.Template.Model = "" },
		"a template that holds nothing": func(p *command.Block) { p.Template.Sealed = nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := founded(t)
			w.ok(w.blockWith(blocking("blk_0", "", w.now))) // the unmodified entry is accepted
			p := blocking("blk_1", "", w.now)
			change(p)
			refusedWith(t, w, w.blockWith(p), state.Malformed, "ten_a")
		})
	}
}

func TestTheBlocklist(t *testing.T) {
	w := founded(t)
	w.decided("ses_1", "sub_ses_1", "customer 7")
	p := blocking("blk_1", "ses_1", w.now)
	p.Subject.Blocked = "blk_x" // not for its proposer to say
	first := w.ok(w.blockWith(p))
	second := w.ok(w.block("blk_2", ""))
	if first.Id != "blk_1" || second.Id != "blk_2" {
		t.Errorf("answers %v, %v", first, second)
	}
	w.view(func(v *state.View) {
		b, err := v.BlocklistEntry("ten_a", "blk_1")
		require.NoError(t, err)
		assert.True(t, proto.Equal(b, p.Blocked), "got %v, want %v", b, p.Blocked)
		u, err := v.Subject("ten_a", "sub_blk_1")
		require.NoError(t, err)
		assert.Equal(t, "blk_1", u.Blocked, "Blocked")
		e, err := v.Enrolment("ten_a", first.Index)
		require.NoError(t, err)
		assert.True(t, proto.Equal(e, &command.Enrolment{List: state.FaceListBlocklist, Id: "blk_1", Subject: "sub_blk_1", Model: "arc"}),
			"proto.Equal: %v", e)
		page, err := v.Blocklist("ten_a", "", 1)
		require.NoError(t, err)
		require.Len(t, page, 1, "page")
		assert.Equal(t, "blk_1", page[0].Id, "page[0].Id")
		page, err = v.Blocklist("ten_a", "blk_1", 10)
		require.NoError(t, err)
		require.Len(t, page, 1, "page")
		assert.Equal(t, "blk_2", page[0].Id, "page[0].Id")
	})
	// Erasing the subject does not remove the blocked face.
	w.ok(w.erase("sub_ses_1"))
	all := w.listed(10)
	require.Len(t, all, 2, "listed")
	assert.Equal(t, "blk_1", all[0].Id, "listed[0].Id")
	assert.Equal(t, "blk_2", all[1].Id, "listed[1].Id")
	before := rows(t, w)["openings"]
	c := w.unblock("blk_1")
	c.Events[0].Openings = []byte("sealed opening of the end")
	if a := w.ok(c); a.Id != "blk_1" || len(a.Sessions) != 0 {
		t.Errorf("answer %v", a)
	}
	after := rows(t, w)
	for _, name := range []string{"blocked", "templates", "enrolments", "openings"} {
		if strings.Contains(after[name], "blk_1") {
			t.Errorf("table %s still has\n%s", name, after[name])
		}
	}
	if !strings.Contains(before, "sub_blk_1") || !strings.Contains(after["openings"], "sub_blk_2") {
		t.Errorf("openings %s, then %s", before, after["openings"])
	}
	w.view(func(v *state.View) {
		u, err := v.Subject("ten_a", "sub_blk_1")
		require.NoError(t, err)
		assert.NotZero(t, u.ErasedNs, "ErasedNs")
		assert.Empty(t, u.Key, "Key")
		_, err = v.BlocklistEntry("ten_a", "blk_1")
		assert.ErrorIs(t, err, state.ErrNotFound)
		_, err = v.Enrolment("ten_a", first.Index)
		assert.ErrorIs(t, err, state.ErrNotFound)
	})
	if got, want := w.gone(10), (state.Removal{Index: uint64(len(w.log)), Enrolled: first.Index, List: state.FaceListBlocklist,
		ID: "blk_1", Model: "arc"}); len(got) != 2 || got[1] != want {
		t.Errorf("removals %v, the last of them %v", got, want)
	}
	w.ok(w.tick(w.now + 1))
	verifyLogs(t, w.s)
	w.clean()
}

func blockedPicture(entry string) *command.Evidence {
	return &command.Evidence{Id: "evd_" + entry, Slot: state.SlotSelfie, Class: "image/jpeg", Blob: fmt.Sprintf("%x", hash(entry)), Stored: 5000, Size: 4900}
}

func TestPictureLivesAsLongAsItsBlocklistEntry(t *testing.T) {
	w := foundedAt(t, command.Version)
	picture := blockedPicture("blk_1")
	block := func(entry string) *command.Answer {
		p := blocking(entry, "", w.now)
		p.Blocked.Picture = picture
		return w.do(w.blockWith(p))
	}
	want := func(kept bool, bytes uint64) {
		t.Helper()
		w.view(func(v *state.View) {
			if u, err := v.Usage("ten_a"); err != nil || v.HasBlob(picture.Blob) != kept || u.Bytes != bytes {
				t.Errorf("referenced: %v, usage %v, %v", v.HasBlob(picture.Blob), u, err)
			}
		})
		w.clean()
	}
	if a := block("blk_1"); !slices.Equal(a.Named, []string{picture.Blob}) {
		t.Errorf("the nodes would not fetch the picture: %v", a)
	}
	if a := block("blk_2"); a.Refusal != string(state.Exists) {
		t.Errorf("two entries share a picture: %v", a)
	}
	want(true, 5000)
	if a := w.ok(w.unblock("blk_1")); !slices.Equal(a.Blobs, []string{picture.Blob}) {
		t.Errorf("the nodes would not delete the picture: %v", a)
	}
	want(false, 0)
}
