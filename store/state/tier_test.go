package state_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

func (w *world) setTier(id, address string, after int64) *command.Command {
	return w.command(command.Type_SET_TIER, "", &command.SetTier{Target: &command.TierTarget{Id: id, Address: address}, AfterNs: after})
}

func (w *world) tierBatch(typ command.Type, target uint32, names ...string) *command.Command {
	return w.command(typ, "", &command.TierBatch{Target: target, Blobs: names})
}

func (w *world) enableBackup() *command.Command {
	return w.command(command.Type_SET_BACKUP, "",
		&command.SetBackup{Backup: &command.Backup{Target: "/t/data", Keys: "/t/keys", Key: []byte("sealed"), Receiver: []byte("public"), EnabledNs: start}})
}

func (w *world) tier() (t *command.Tier) {
	w.view(func(v *state.View) {
		var err error
		t, err = v.Tier()
		must(w.t, err)
	})
	return t
}

func (w *world) tierDeletions(target uint32) (names []string) {
	w.view(func(v *state.View) { names = v.TierDeletions(target, "", tiered.MaxTierBatch) })
	return names
}

func blobsOf(s *command.Session) (names []string) {
	for _, e := range s.Evidence {
		names = append(names, e.Blob)
	}
	slices.Sort(names)
	return names
}

// tierMove does what an administrator and the leader do to the storage tier, often with outdated knowledge.
func (g *generator) tierMove() {
	t := g.tier()
	anyTarget := uint32(g.r.IntN(int(t.Last) + 1))
	switch n := g.r.IntN(12); {
	case n == 0 || t.Last == 0:
		g.step(g.enableBackup())
		g.step(g.setTier(oneOf(g, "one", "two", "three"), oneOf(g, "/x", "/y", "/z"), oneOf(g, 0, 0, day)))
	case n == 1:
		g.step(g.command(command.Type_SET_TIER, "", oneOf(g, &command.SetTier{Disable: true}, &command.SetTier{Forget: anyTarget})))
	case n == 2:
		g.step(g.command(command.Type_REPORT_TIER, "", &command.TierReport{Problem: oneOf(g, "", "full"), ScrubAfter: oneOf(g, "", "80")}))
	case n < 5:
		g.step(g.tierBatch(command.Type_SETTLE_TIER, anyTarget, append(g.tierDeletions(anyTarget), "unknown")...))
	default:
		names := slices.Concat(blobsOf(g.pick(state.Approved, state.Rejected)), blobsOf(g.pick(state.Approved, state.InReview)),
			blobsOf(g.pick(state.Monitored, state.Unmonitored, state.Expired)))
		g.step(g.tierBatch(command.Type_MOVE_PICTURES, oneOf(g, t.Current, t.Current, t.Current, anyTarget), names...))
	}
}

// tieredWorld has a backup, a tier for pictures of a day's age, and the approved session ses_1, whose blobs it returns.
func tieredWorld(t *testing.T) (*world, []string) {
	w := foundedAt(t, command.Version)
	w.ok(w.enableBackup())
	w.ok(w.setTier("one", "/x", day))
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	return w, blobsOf(w.session("ses_1"))
}

func TestTierTakesOnlyColdPictures(t *testing.T) {
	w, names := tieredWorld(t)
	w.collected("ses_2")
	w.ok(w.submit("ses_2"))
	w.ok(w.complete("ses_2", 1, state.InReview))
	stays := func(why string, names []string) {
		t.Helper()
		if a := w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...)); len(a.Blobs) > 0 || !slices.Equal(w.tierDeletions(1), names) {
			t.Fatalf("%s: %v left the nodes, and %v are to be deleted from the tier", why, a.Blobs, w.tierDeletions(1))
		}
		w.ok(w.tierBatch(command.Type_SETTLE_TIER, 1, names...))
	}
	stays("too young", names)
	w.now += 2 * day
	stays("in review", blobsOf(w.session("ses_2")))
	w.ok(w.command(command.Type_SET_BACKUP, "", &command.SetBackup{Disable: true}))
	stays("no backup", names)
	w.ok(w.enableBackup())
	if a := w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...)); !slices.Equal(a.Blobs, names) {
		t.Fatalf("%v left the nodes, want %v", a.Blobs, names)
	}
	w.clean()
	local, err := w.s.LocalBlobNames("", 100)
	if err != nil || !slices.Equal(local, blobsOf(w.session("ses_2"))) {
		t.Fatalf("the nodes keep %v: %v", local, err)
	}
	w.ok(w.erase("sub_ses_1"))
	if got := w.tierDeletions(1); !slices.Equal(got, names) {
		t.Errorf("after the erasure, %v are to be deleted from the tier", got)
	}
	w.clean()
}

func TestTierTargetIsKeptUntilItIsEmpty(t *testing.T) {
	w, names := tieredWorld(t)
	w.now += 2 * day
	w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...))
	w.ok(w.setTier("one", "/same/folder", day))
	if got := w.tier(); len(got.Targets) != 1 || got.Current != 1 {
		t.Fatalf("another address of the same target gives %v", got)
	}
	w.ok(w.setTier("two", "/y", day))
	w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 2, names...))
	w.ok(w.command(command.Type_SET_TIER, "", &command.SetTier{Disable: true}))
	if a := w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 0, names...)); !slices.Equal(a.Named, names) {
		t.Fatalf("the nodes are told to fetch %v", a.Named)
	}
	for target := range uint32(2) {
		if got := w.tier(); len(got.Targets) != int(2-target) {
			t.Fatalf("before the deletions of target %d: %v", target+1, got)
		}
		w.clean()
		w.ok(w.tierBatch(command.Type_SETTLE_TIER, target+1, names...))
	}
	if got := w.tier(); len(got.Targets) != 0 {
		t.Errorf("left: %v", got)
	}
}

func TestTierKeepsTheLastBackup(t *testing.T) {
	w, names := tieredWorld(t)
	disable := func(second bool) *command.Command {
		return w.command(command.Type_SET_BACKUP, "", &command.SetBackup{Second: second, Disable: true})
	}
	w.now += 2 * day
	w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...))
	w.refusedWith(disable(false), tiered.BackupNeeded)
	w.ok(w.command(command.Type_SET_BACKUP, "", &command.SetBackup{Second: true,
		Backup: &command.Backup{Target: "/u/data", Keys: "/u/keys", Key: []byte("sealed"), Receiver: []byte("public"), EnabledNs: start}}))
	w.ok(disable(false))
	w.refusedWith(disable(true), tiered.BackupNeeded)
	restore := disable(true)
	restore.Actor = &command.Actor{Type: "operator", Id: "offline"}
	w.ok(restore)
	w.clean()
}

func TestTierOfACopyIsDetached(t *testing.T) {
	w, names := tieredWorld(t)
	w.now += 2 * day
	w.ok(w.command(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: state.CopyReason}))
	if a := w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...)); len(a.Blobs) > 0 || !w.tier().Targets[0].Detached {
		t.Errorf("%v moved to %v", a.Blobs, w.tier())
	}
}

func TestTierRemainsOfAnErasedSubject(t *testing.T) {
	for _, forget := range []bool{false, true} {
		w, names := tieredWorld(t)
		w.now += 2 * day
		w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...))
		w.ok(w.erase("sub_ses_1"))
		expect := func(u *command.Subject, wantPending bool, wantAbandoned int) {
			t.Helper()
			w.view(func(v *state.View) {
				if pending, abandoned, err := v.TierRemains(u); err != nil || pending != wantPending || len(abandoned) != wantAbandoned {
					t.Errorf("forget %v, %v: pending %v, abandoned %v, %v", forget, u, pending, abandoned, err)
				}
			})
		}
		var index uint64
		w.view(func(v *state.View) { index = v.Index() })
		erased, earlier := &command.Subject{CreatedNs: start, ErasedIndex: index}, &command.Subject{CreatedNs: start, ErasedIndex: index - 1}
		expect(erased, true, 0)
		expect(earlier, false, 0)
		abandoned := 0
		if forget {
			w.ok(w.setTier("two", "/y", day))
			w.ok(w.command(command.Type_SET_TIER, "", &command.SetTier{Forget: 1}))
			abandoned = 1
		}
		w.clean()
		w.ok(w.tierBatch(command.Type_SETTLE_TIER, 1, names...))
		expect(erased, false, abandoned)
		expect(earlier, false, 0)
		expect(&command.Subject{CreatedNs: w.now + day, ErasedIndex: index + 100}, false, 0)
	}
}

// What was stored under version 7 moves once version 8 is active, and not before, because an earlier release would refuse it.
func TestTierTakesMonitoredAndBlockedPictures(t *testing.T) {
	w := foundedAt(t, 7)
	w.ok(w.enableBackup())
	w.ok(w.setTier("one", "/x", day))
	subject := &command.Subject{Id: "sub_1", Key: (&generator{world: w}).subjectKey("sub_1"), Reference: hash("1"), CreatedNs: w.now}
	w.ok(w.command(command.Type_MONITOR_CUSTOMERS, "ten_a", &command.MonitorCustomers{
		Screened:  &command.Screened{},
		Reason:    "screening.hit",
		Triage:    &command.Triage{Desk: state.QueueCompliance},
		Customers: []*command.MonitoredCustomer{{Session: "ses_1", Identity: []byte("a"), Subject: subject}},
	}))
	attach := func(name string) {
		w.ok(w.command(command.Type_ATTACH, "ten_a", &command.Attach{Session: "ses_1", Evidence: &command.Evidence{Id: name, Blob: name, About: []byte("a")}}))
	}
	attach("old")
	moved := func(names ...string) []string {
		left := w.ok(w.tierBatch(command.Type_MOVE_PICTURES, 1, names...)).Blobs
		w.ok(w.tierBatch(command.Type_SETTLE_TIER, 1, names...))
		return left
	}
	w.now += 2 * day
	assert.Empty(t, moved("old"), "moved under version 7")

	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 8}))
	entry := blocking("blk_1", "", w.now)
	entry.Blocked.Picture = blockedPicture("blk_1")
	w.ok(w.blockWith(entry))
	attach("young")
	blocked := entry.Blocked.Picture.Blob
	assert.Equal(t, []string{"old"}, moved("old", "young", blocked), "moved under version 8")
	w.now += 2 * day
	assert.Equal(t, []string{"young", blocked}, moved("young", blocked), "moved two days later")
	w.clean()

	w.ok(w.unblock("blk_1"))
	assert.Equal(t, []string{blocked}, w.tierDeletions(1), "to be deleted from the tier with its entry")
	w.clean()
}
