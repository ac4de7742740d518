package keyrotation_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/cluster"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// bank is a tenant with its people, each of whom has a secret.
type bank struct {
	*threeNodes
	id     string
	people []string
	stop   map[*node]func()
}

var secretPlace = keys.FieldLocation{Table: "subjects", Field: "reference", Row: "-", Version: 1}

func (c *threeNodes) bank(t testing.TB, people int) *bank {
	t.Helper()
	b := &bank{threeNodes: c, id: tenant(), stop: map[*node]func(){}}
	n := c.leader(t)
	wrapped, err := n.NewTenant(t.Context(), b.id)
	must(t, err)
	code, key := sha256.Sum256([]byte("code")), sha256.Sum256([]byte("key"))
	n.mustPropose(t, command.Type_SETUP,
		&command.Setup{SetupCode: code[:], Tenant: &command.Tenant{Id: b.id, Name: "Bank", Key: wrapped, CreatedNs: time.Now().UnixNano()},
			Admin: &command.Client{Id: "cli_1", Tenant: b.id, Roles: []string{state.PlatformAdmin}, Key: key[:]}}, "setup.complete")
	of, err := n.keys.Tenant(b.id, wrapped)
	must(t, err)
	for i, m := range c.nodes {
		invitation := fmt.Sprint("inv_", i)
		if i == 0 {
			invitation = ""
		} else {
			n.mustPropose(t, command.Type_INVITE, &command.Invite{Invitation: &command.Invitation{Id: invitation, Secret: key[:], ExpiresNs: math.MaxInt64}},
				"node.member.invite")
		}
		n.mustPropose(t, command.Type_JOIN, &command.Join{Invitation: invitation,
			Member: &command.Member{Id: m.id, Address: m.id + ":1", Key: key[:], Commands: command.Version}}, "node.member.join")
	}
	for i := range people {
		u := &command.Subject{Tenant: b.id}
		for u.Id == "" || i%4 != 0 && keys.Shard(u.Id) != keys.Shard(b.people[0]) { // most share a shard
			u.Id = id.New(id.Subject, time.Now(), rand.Reader)
		}
		var k *keys.Subject
		k, u.Key, err = of.NewSubject(u.Id)
		must(t, err)
		u.Sealed, err = k.Seal(secretPlace, []byte("secret of "+u.Id))
		must(t, err)
		session := &command.Session{Id: id.New(id.Session, time.Now(), rand.Reader), Tenant: b.id, Subject: u.Id,
			Consent: &command.Consent{}, ExpiresNs: math.MaxInt64, TtlNs: 1}
		b.propose(t, n, command.Type_CREATE_SESSION, &command.CreateSession{Session: session, Subject: u}, "session.create")
		b.people = append(b.people, u.Id)
	}
	return b
}

func (b *bank) erase(t testing.TB, who string) {
	t.Helper()
	b.propose(t, b.leader(t), command.Type_ERASE_SUBJECT, &command.EraseSubject{Subject: who}, "subject.erase.restrict")
}

// renew runs a node's pending key rotations.
func (b *bank) renew(n *node) *keyrotation.Rotator {
	ctx, stop := context.WithCancel(context.Background())
	r := keyrotation.NewRotator(keyrotation.Rotator{Distributor: n.Distributor, Schedule: keyrotation.Schedule{Every: 10 * time.Millisecond,
		After: 1, Pause: time.Millisecond, MaxDowntime: 1, Drain: 10 * time.Millisecond}, CompactLog: n.raft.Compact, ReplicatedIndex: func(wait bool) uint64 {
		has := uint64(math.MaxUint64)
		for _, o := range b.nodes {
			if o.end != nil {
				index, _ := o.state.Applied()
				has = min(has, index)
			} else if wait {
				return 0
			}
		}
		return has
	}})
	var done sync.WaitGroup
	done.Go(func() { r.Run(ctx) })
	b.stop[n] = func() { stop(); done.Wait() }
	return r
}

// row returns a person's row in a state.
func (b *bank) row(t testing.TB, s *state.State, who string) (of *command.Tenant, u *command.Subject) {
	t.Helper()
	must(t, s.View(func(v *state.View) (err error) {
		if of, err = v.Tenant(b.id); err == nil {
			u, err = v.Subject(b.id, who)
		}
		return err
	}))
	return of, u
}

// reads decrypts a person's data in a state with a node's keys.
func (b *bank) reads(t testing.TB, n *node, s *state.State, who string) error {
	t.Helper()
	of, u := b.row(t, s, who)
	k, err := n.keys.Tenant(b.id, of.Key)
	if err != nil {
		return err
	}
	person, err := k.Subject(who, u.Key)
	if err != nil {
		return err
	}
	secret, err := person.Open(secretPlace, u.Sealed)
	if err == nil {
		assert.Equal(t, "secret of "+who, string(secret), "secret")
	}
	return err
}

// found counts the person's wrapped keys, anywhere in a folder's files, that a node's keys can decrypt.
func (b *bank) found(t testing.TB, n *node, dir, who string) (opened, all int) {
	t.Helper()
	of, _ := b.row(t, n.state, who)
	k, err := n.keys.Tenant(b.id, of.Key)
	must(t, err)
	begin := []byte{1, 1, 6} // a record with a subject's key (store/FORMAT.md)
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) || err == nil && !d.Type().IsRegular() {
			return nil
		}
		file, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		for at := bytes.Index(file, begin); at >= 0 && len(file) >= at+75; {
			all++
			if _, err := k.Subject(who, file[at:at+75]); err == nil {
				opened++
			}
			next := bytes.Index(file[at+1:], begin)
			if next < 0 {
				break
			}
			at += 1 + next
		}
		return err
	}))
	return opened, all
}

func (b *bank) final(t testing.TB, n *node, who string) bool {
	t.Helper()
	b.propose(t, b.leader(t), command.Type_TICK, nil, "")
	_, u := b.row(t, n.state, who)
	final := false
	must(t, n.state.View(func(v *state.View) error {
		r, err := v.RotationForErasure(u.ErasedIndex)
		final = err == nil && r.FinalNs != 0
		return nil
	}))
	return final
}

// After an erasure, no remaining key decrypts the person's data in any file or earlier copy. Other subjects
// stay readable, and a node that was down catches up.
func TestErasedIsBeyondReach(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := three(t)
	b := c.bank(t, 40)
	gone := b.people[7] // shares a shard with most
	copies := map[*node]string{}
	for _, n := range b.nodes {
		must(t, n.raft.WaitReady(t.Context()))
		must(t, n.raft.Read(t.Context()))
		must(t, n.state.Commit())
		testwait.For(t, "a copy of the running node", func() bool {
			copies[n] = t.TempDir()
			err := os.CopyFS(copies[n], os.DirFS(n.dir))
			if errors.Is(err, fs.ErrNotExist) { // a temporary file was renamed meanwhile
				return false
			}
			must(t, err)
			return true
		})
		for _, name := range []string{"seal.json", "keyring"} {
			must(t, os.Chmod(filepath.Join(copies[n], name), 0o600))
		}
		if opened, _ := b.found(t, n, copies[n], gone); opened < 2 { // in the state and in the log
			t.Fatalf("the copy of a node has %d keys of the person", opened)
		}
	}
	away := b.followers(t)[0]
	away.stop()
	b.erase(t, gone)
	for _, n := range b.nodes {
		if n != away {
			b.renew(n)
		}
	}
	ended := func(n *node) (r *command.Renewal) {
		_, u := b.row(t, n.state, gone)
		must(t, n.state.View(func(v *state.View) error { r, _ = v.RotationForErasure(u.ErasedIndex); return nil }))
		return r
	}
	testwait.For(t, "two nodes have nothing left", func() bool {
		b.final(t, b.leader(t), gone)
		return len(ended(b.leader(t)).GetWiped()) == 2
	})
	late := func(after time.Duration) string {
		why, err := b.leader(t).OverdueErasure(time.Now().Add(after))
		must(t, err)
		return why
	}
	if why := late(0); why != "" {
		t.Errorf("late at once: %s", why)
	}
	if why := late(25 * time.Hour); !strings.HasSuffix(why, ": "+away.id) {
		t.Errorf("after a day: %q, and not %s", why, away.id)
	}
	away.open(t, cluster.Restart)
	must(t, away.raft.WaitReady(t.Context()))
	b.renew(away)
	testwait.For(t, "all three have", func() bool {
		b.final(t, away, gone)
		return len(ended(away).GetWiped()) == 3
	})
	testwait.For(t, "no erasure is late any more", func() bool {
		b.final(t, b.leader(t), gone)
		return late(25*time.Hour) == ""
	})
	for _, n := range b.nodes {
		b.stop[n]()
	}
	b.same(t)

	for i, n := range b.nodes {
		must(t, n.raft.Read(t.Context()))
		must(t, n.state.Commit())
		before, err := state.Open(filepath.Join(copies[n], "state.db"), false)
		must(t, err)
		for _, other := range b.nodes { // with the keys of each
			if err := b.reads(t, other, before, gone); !errors.Is(err, keys.ErrErased) {
				t.Errorf("node %d, a copy from before: %v", i, err)
			}
			for _, dir := range []string{n.dir, copies[n]} {
				if opened, all := b.found(t, other, dir, gone); opened > 0 || all < len(b.people)-1 {
					t.Errorf("node %d: %d of %d keys in %s open the person", i, opened, all, dir)
				}
			}
		}
		must(t, before.Close())
		for _, who := range b.people {
			if err := b.reads(t, n, n.state, who); (who == gone) != (err != nil) {
				t.Errorf("node %d, %s: %v", i, who, err)
			}
		}
		// The copy's key-ring needs an earlier root key, which the key file no longer unlocks.
		copied, err := keys.Open(copies[n], b.cluster)
		must(t, err)
		if err := copied.UnsealFile(); !errors.Is(err, keys.ErrWrongKey) {
			t.Errorf("node %d: today's key file and the copy: %v", i, err)
		}
	}
}

// Key rotation is interrupted at each step, before and after the commit, with a leader change midway. It
// resumes, and loses no remaining subject.
func TestRenewalIsCutOff(t *testing.T) {
	t.Parallel()
	c := three(t)
	b := c.bank(t, 12)
	var mu sync.Mutex
	cut := map[command.Type]int{}
	steps := []command.Type{command.Type_SET_RING, command.Type_RENEW_SHARDS, command.Type_REWRAP_SUBJECTS, command.Type_END_RENEWAL, command.Type_NOTE_WIPED}
	for _, n := range b.nodes {
		n.before = func(cmd *command.Command) error {
			mu.Lock()
			times := cut[cmd.Type]
			cut[cmd.Type]++
			mu.Unlock()
			switch {
			case cmd.Type < command.Type_RENEW_SHARDS && cmd.Type != command.Type_SET_RING || times > 1:
				return nil
			case times == 1: // committed, but the response is lost
				if _, err := n.raft.Propose(t.Context(), cmd); err != nil {
					return err
				}
			}
			if cmd.Type == command.Type_REWRAP_SUBJECTS && n.raft.IsLeader() {
				_ = n.raft.TransferLeadership(t.Context(), "") // or it stays
			}
			return unavailable()
		}
		b.renew(n)
	}
	gone := b.people[3]
	b.erase(t, gone)
	testwait.For(t, "it is final", func() bool { return b.final(t, b.leader(t), gone) })
	for _, n := range b.nodes {
		b.stop[n]()
	}
	for _, step := range steps {
		if cut[step] < 2 {
			t.Errorf("%v was cut off %d times", step, cut[step])
		}
	}
	b.same(t)
	for i, n := range b.nodes {
		must(t, n.raft.Read(t.Context()))
		for _, who := range b.people {
			if err := b.reads(t, n, n.state, who); (who == gone) != (err != nil) {
				t.Errorf("node %d, %s: %v", i, who, err)
			}
		}
	}

}
