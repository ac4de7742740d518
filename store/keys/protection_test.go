package keys_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
)

// protectedBank is a tenant with a subject from before its protection, and one from after.
type protectedBank struct {
	*home
	tenant            *keys.Tenant
	plain, record     []byte // the tenant's record before and after
	secret            []byte
	earlier, later    []byte // wrapped keys of sub_earlier and sub_later
	laterField, field []byte // sealed by sub_later and by the tenant
}

func somePlace() keys.FieldLocation {
	return keys.FieldLocation{Table: "t", Field: "f", Row: "r", Version: 1}
}

func newProtectedBank(t *testing.T) *protectedBank {
	b := &protectedBank{home: create(t)}
	before, plain := b.home.tenant(t, "ten_a")
	_, earlier, err := before.NewSubject("sub_earlier")
	must(t, err)
	b.plain, b.earlier = plain, earlier
	b.record, b.secret, _, err = b.ProtectTenant("ten_a", plain)
	must(t, err)
	b.tenant = b.open(t, b.record)
	must(t, b.tenant.Unlock(b.secret))
	u, later, err := b.tenant.NewSubject("sub_later")
	must(t, err)
	b.later = later
	b.laterField, err = u.Seal(somePlace(), []byte("name"))
	must(t, err)
	b.field, err = b.tenant.Seal(somePlace(), []byte("setting"))
	must(t, err)
	return b
}

func (b *protectedBank) open(t *testing.T, record []byte) *keys.Tenant {
	t.Helper()
	tenant, err := b.Tenant("ten_a", record)
	must(t, err)
	return tenant
}

// wantReadable checks that a handle of the tenant opens what newProtectedBank has sealed.
func (b *protectedBank) wantReadable(t *testing.T, tenant *keys.Tenant, later []byte) {
	t.Helper()
	u, err := tenant.Subject("sub_later", later)
	must(t, err)
	name, err := u.Open(somePlace(), b.laterField)
	must(t, err)
	setting, err := tenant.Open(somePlace(), b.field)
	must(t, err)
	if string(name) != "name" || string(setting) != "setting" {
		t.Errorf("got %q and %q", name, setting)
	}
}

func TestLockEndsEveryUseOfData(t *testing.T) {
	b := newProtectedBank(t)
	other, _ := b.home.tenant(t, "ten_b")
	u, err := b.tenant.Subject("sub_later", b.later)
	must(t, err)
	index, err := b.open(t, b.plain).BlindIndex("subject_ref", []byte("4711"))
	must(t, err)
	b.tenant.Lock()
	for what, use := range map[string]func() error{
		"a field":         func() error { _, err := b.tenant.Open(somePlace(), b.field); return err },
		"a new field":     func() error { _, err := b.tenant.Seal(somePlace(), nil); return err },
		"a transient":     func() error { _, err := b.tenant.SealTransient(somePlace(), nil); return err },
		"a new subject":   func() error { _, _, err := b.tenant.NewSubject("sub_x"); return err },
		"an old subject":  func() error { _, err := b.tenant.Subject("sub_earlier", b.earlier); return err },
		"a subject":       func() error { _, err := b.tenant.Subject("sub_later", b.later); return err },
		"an open subject": func() error { _, err := u.Open(somePlace(), b.laterField); return err },
		"a blob":          func() error { _, err := u.Object([32]byte{}, nil); return err },
	} {
		want(t, what, use(), keys.ErrLocked)
		want(t, what, use(), keys.ErrSealed)
	}
	if again, err := b.tenant.BlindIndex("subject_ref", []byte("4711")); err != nil || !bytes.Equal(again, index) {
		t.Errorf("the blind index has changed: %v", err)
	}
	_, _, err = other.NewSubject("sub_x")
	must(t, err)
	want(t, "another secret", b.tenant.Unlock(make([]byte, 32)), keys.ErrWrongKey)
	must(t, b.tenant.Unlock(b.secret))
	b.wantReadable(t, b.tenant, b.later)

	b.restart(t)
	must(t, b.UnsealFile())
	if !b.TenantLocked("ten_a", b.record) {
		t.Error("the tenant is unlocked after a restart")
	}
}

// The record from before the protection has the erasure keys and ignores the lock, as someone who holds the key-ring can.
func TestKeyRingAloneOpensNoProtectedData(t *testing.T) {
	b := newProtectedBank(t)
	_, err := b.open(t, b.plain).Subject("sub_later", b.later)
	want(t, "a subject", err, keys.ErrWrongKey)
	transient, err := b.tenant.SealTransient(somePlace(), []byte("gallery"))
	must(t, err)
	_, err = b.open(t, b.plain).OpenTransient(somePlace(), transient)
	want(t, "a transient", err, keys.ErrWrongKey)
}

func TestRewrapWithAndWithoutTheSecret(t *testing.T) {
	b := newProtectedBank(t)
	rewrap := func(earlier, later []byte) ([]byte, []byte) {
		fresh, lost, err := b.tenant.Rewrap([]keys.WrappedKey{{Subject: "sub_earlier", Key: earlier}, {Subject: "sub_later", Key: later}})
		require.NoError(t, err)
		require.Empty(t, lost, "lost")
		return fresh[0].Key, fresh[1].Key
	}
	b.tenant.Lock()
	shards := []keys.ShardEpochs{{Tenant: b.tenant, Epochs: map[byte]uint32{keys.Shard("sub_earlier"): 1, keys.Shard("sub_later"): 1}}}
	c, err := b.PrepareErasureKeyRotation(shards)
	must(t, err)
	must(t, b.Adopt(c.File, c.Sum))
	earlier, later := rewrap(b.earlier, b.later)
	if keys.IsProtected(earlier) || !keys.IsProtected(later) || keys.EpochOf(later) != 2 {
		t.Error("a rewrap without the secret must change the outer layer only")
	}
	shards[0].Epochs[keys.Shard("sub_later")] = 2
	c, err = b.PrepareErasureKeyDestruction(shards)
	must(t, err)
	must(t, b.Adopt(c.File, c.Sum))

	restricted, err := b.tenant.RestrictedSubject("sub_earlier", earlier)
	must(t, err)
	reason, err := restricted.Seal(somePlace(), []byte("court order"))
	must(t, err)
	restricted, err = b.tenant.RestrictedSubject("sub_later", later)
	must(t, err)
	_, err = restricted.Open(somePlace(), b.laterField)
	want(t, "a field through a restricted handle", err, keys.ErrLocked)

	must(t, b.tenant.Unlock(b.secret))
	_, err = b.tenant.Subject("sub_later", b.later)
	want(t, "the copy from before the renewal", err, keys.ErrErased)
	if earlier, later = rewrap(earlier, later); !keys.IsProtected(earlier) {
		t.Error("a rewrap with the secret has not protected the key")
	}
	b.wantReadable(t, b.tenant, later)
	for _, open := range []func(string, []byte) (*keys.Subject, error){b.tenant.Subject, b.tenant.RestrictedSubject} {
		u, err := open("sub_earlier", earlier)
		must(t, err)
		if got, err := u.Open(somePlace(), reason); err != nil || string(got) != "court order" {
			t.Errorf("got %q, %v", got, err)
		}
	}
}

func TestReleaseAndProtectAgain(t *testing.T) {
	b := newProtectedBank(t)
	_, _, _, err := b.ProtectTenant("ten_a", b.record)
	want(t, "a second secret", err, keys.ErrExists)
	_, err = b.ReleaseTenant("ten_a", b.record, make([]byte, 32))
	want(t, "another secret", err, keys.ErrWrongKey)
	released, err := b.ReleaseTenant("ten_a", b.record, b.secret)
	must(t, err)
	released, err = b.RotateTenant("ten_a", released)
	must(t, err)
	b.restart(t)
	must(t, b.UnsealFile())
	b.wantReadable(t, b.open(t, released), b.later)

	again, secret, rotated, err := b.ProtectTenant("ten_a", released)
	must(t, err)
	if tenant := b.open(t, again); !tenant.Locked() || rotated || !bytes.Equal(secret, b.secret) {
		t.Fatal("the tenant must need its earlier secret again")
	}
	must(t, b.open(t, again).Unlock(secret))
	b.wantReadable(t, b.open(t, again), b.later)
}

func TestExportNeedsNoSecretAfterwards(t *testing.T) {
	b := newProtectedBank(t)
	x, err := b.tenant.Export()
	must(t, err)
	u, err := b.tenant.Subject("sub_later", b.later)
	must(t, err)
	own, err := u.Export()
	must(t, err)
	imported, wipe, err := keys.OpenExported("ten_a", x)
	must(t, err)
	defer wipe()
	_, later, err := imported.ImportSubject("sub_later", own)
	must(t, err)
	b.wantReadable(t, imported, later)
	b.tenant.Lock()
	_, err = b.tenant.Export()
	want(t, "the export of a locked tenant", err, keys.ErrLocked)
}
