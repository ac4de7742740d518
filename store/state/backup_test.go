package state_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestBackup(t *testing.T) {
	whole := func() *command.Backup {
		return &command.Backup{Target: "/mnt/data", Keys: "/mnt/keys", Key: hash("key"), Receiver: hash("receiver"), EnabledNs: start}
	}
	w := foundedAt(t, 4)
	set := func(b *command.Backup) *command.Command {
		return w.command(command.Type_SET_BACKUP, "", &command.SetBackup{Backup: b})
	}
	for name, change := range map[string]func(*command.Backup){
		"nowhere":           func(b *command.Backup) { b.Target = "" },
		"keys nowhere":      func(b *command.Backup) { b.Keys = "" },
		"both in one place": func(b *command.Backup) { b.Keys = b.Target },
		"too long a path":   func(b *command.Backup) { b.Target = strings.Repeat("x", 4097) },
		"no key":            func(b *command.Backup) { b.Key = nil },
		"no receiver":       func(b *command.Backup) { b.Receiver = nil },
	} {
		b := whole()
		change(b)
		a := w.do(set(b))
		assert.Equal(t, string(state.Malformed), a.Refusal, "%s: Refusal", name)
	}
	w.ok(set(whole()))
	w.view(func(v *state.View) {
		b, err := v.Backups()
		require.NoError(t, err)
		assert.True(t, proto.Equal(b[0], whole()), "proto.Equal: %v", b)
	})
	old := foundedAt(t, 3)
	if a := old.do(old.command(command.Type_SET_BACKUP, "", &command.SetBackup{Backup: whole()})); a.Refusal != string(state.VersionUnsupported) {
		t.Errorf("before its version: %v", a)
	}
}

func TestSecondAndRetiredBackups(t *testing.T) {
	w := foundedAt(t, 5)
	set := func(place string, second bool) *command.Command {
		p := &command.SetBackup{Second: second, Disable: place == ""}
		if !p.Disable {
			p.Backup = &command.Backup{Target: place + "/data", Keys: place, Key: hash("key"), Receiver: hash("receiver"), EnabledNs: start}
		}
		return w.command(command.Type_SET_BACKUP, "", p)
	}
	for i, step := range []struct {
		place   string // empty: disable
		second  bool
		refused bool
		enabled bool
		retired string
	}{
		{"/b", true, true, false, ""},
		{"", false, true, false, ""},
		{"/a", false, false, true, ""},
		{"/a", true, true, true, ""},
		{"/b", true, false, true, ""},
		{"/c", false, false, true, "/a"},
		{"", false, false, true, "/a/c"},
		{"", true, false, false, "/a/c/b"},
		{"/c", true, false, true, "/a/b"},
	} {
		if a := w.do(set(step.place, step.second)); (a.Refusal != "") != step.refused {
			t.Fatalf("step %d: %v", i, a)
		}
		w.view(func(v *state.View) {
			both, err := v.Backups()
			must(t, err)
			all, err := v.RetiredBackups()
			must(t, err)
			retired := ""
			for _, r := range all {
				retired += r.Keys
			}
			if both.Enabled() != step.enabled || retired != step.retired {
				t.Errorf("step %d: %v, retired %q", i, both, retired)
			}
		})
	}
}

// A restore takes the second backup over under another path.
func TestBackupUnderAnotherPathIsNotRetired(t *testing.T) {
	w := foundedAt(t, 5)
	at := func(place string) *command.Backup {
		return &command.Backup{Target: place + "/data", Keys: place, Key: hash("key"), Receiver: hash("receiver"), EnabledNs: start}
	}
	for _, p := range []*command.SetBackup{{Backup: at("/a")}, {Backup: at("/b"), Second: true}, {Second: true, Disable: true},
		{Backup: at("/site2/b"), SameAs: "/b"}} {
		w.ok(w.command(command.Type_SET_BACKUP, "", p))
	}
	w.view(func(v *state.View) {
		both, err := v.Backups()
		must(t, err)
		retired, err := v.RetiredBackups()
		if err != nil || both[1] != nil || len(retired) != 1 || retired[0].Keys != "/a" {
			t.Errorf("backups %v, retired %v, %v", both, retired, err)
		}
	})
}
