package keys_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"testing"

	"gatehouse/store/keys"
)

// otherCluster returns a store that shares no key with create's.
func otherCluster(t testing.TB) *home {
	t.Helper()
	s, err := keys.Create(t.TempDir(), "clu_other", rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	t.Cleanup(s.Seal)
	return &home{Store: s}
}

// Fields, blind indexes and blob keys are the same after a transfer, at every stage of a key rotation.
func TestTransfer(t *testing.T) {
	for _, stage := range []string{"never rotated", "rotating", "rotated"} {
		t.Run(stage, func(t *testing.T) {
			source, target := create(t), otherCluster(t)
			before, wrapped := source.tenant(t, "ten_a")
			person, _, personal := source.person(t, "ten_a", wrapped)
			index, err := before.BlindIndex("subject_ref", value)
			must(t, err)
			object, err := person.Object([32]byte{1}, value)
			must(t, err)
			secret, err := person.Export()
			must(t, err)
			field, err := before.Seal(place, value)
			must(t, err)
			if stage != "never rotated" {
				wrapped, err = source.RotateTenant("ten_a", wrapped)
				must(t, err)
			}
			if stage == "rotated" {
				wrapped, err = source.FinishTenantRotation("ten_a", wrapped)
				must(t, err)
			}
			before, err = source.Tenant("ten_a", wrapped)
			must(t, err)
			if stage == "rotated" {
				field, err = before.Seal(place, value)
				must(t, err)
			}
			secrets, err := before.Export()
			must(t, err)

			wrapped, change, err := target.PrepareTenantImport("ten_a", secrets)
			target.adopt(t, change, err)
			imported, err := target.Tenant("ten_a", wrapped)
			must(t, err)
			offline, wipe, err := keys.OpenExported("ten_a", secrets)
			must(t, err)
			for _, after := range []*keys.Tenant{imported, offline} {
				if got, err := after.Open(place, field); err != nil || !bytes.Equal(got, value) {
					t.Errorf("the tenant's field: %q, %v", got, err)
				}
				if got, err := after.BlindIndex("subject_ref", value); err != nil || !bytes.Equal(got, index) {
					t.Errorf("the blind index changed: %v", err)
				}
				_, rewrapped, err := after.ImportSubject("sub_1", secret)
				must(t, err)
				u, err := after.Subject("sub_1", rewrapped)
				must(t, err)
				if got, err := u.Open(place, personal); err != nil || !bytes.Equal(got, value) {
					t.Errorf("the subject's field: %q, %v", got, err)
				}
				if got, err := u.Object([32]byte{1}, value); err != nil || got != object {
					t.Errorf("the blob's key changed: %v", err)
				}
			}
			wipe()
			_, err = offline.Open(place, field)
			want(t, "after the wipe", err, keys.ErrSealed)
		})
	}
}

func TestTenantImportIsRepeatable(t *testing.T) {
	source, target := create(t), otherCluster(t)
	a, _ := source.tenant(t, "ten_a")
	b, _ := source.tenant(t, "ten_b")
	secrets, err := a.Export()
	must(t, err)
	_, change, err := target.PrepareTenantImport("ten_a", secrets)
	target.adopt(t, change, err)
	wrapped, change, err := target.PrepareTenantImport("ten_a", secrets)
	if err != nil || change != nil {
		t.Fatalf("the second attempt: %v, %v", change, err)
	}
	target.person(t, "ten_a", wrapped)
	other, err := b.Export()
	must(t, err)
	_, _, err = target.PrepareTenantImport("ten_a", other)
	want(t, "other keys under the same id", err, keys.ErrExists)
	if got := fmt.Sprintf("%v %x", secrets, *secrets); got != "keys.TenantSecrets keys.TenantSecrets" {
		t.Errorf("the secrets are printed as %s", got)
	}
}

func TestMalformedTenantSecrets(t *testing.T) {
	a, _ := create(t).tenant(t, "ten_a")
	for name, change := range map[string]func(*keys.TenantSecrets){
		"no key":          func(x *keys.TenantSecrets) { x.Keys = nil },
		"short key":       func(x *keys.TenantSecrets) { x.Keys[0].Key = x.Keys[0].Key[1:] },
		"version 0":       func(x *keys.TenantSecrets) { x.Keys[0].Version = 0 },
		"version twice":   func(x *keys.TenantSecrets) { x.Keys = append(x.Keys, x.Keys[0]) },
		"unknown index":   func(x *keys.TenantSecrets) { x.Indexes["other"] = x.Keys[0].Key },
		"underived index": func(x *keys.TenantSecrets) { x.Indexes["list"][0]++ },
	} {
		secrets, err := a.Export()
		must(t, err)
		change(secrets)
		want(t, name, secrets.Validate(), keys.ErrFormat)
	}
	_, _, err := a.ImportSubject("sub_1", []byte("short"))
	want(t, "short subject key", err, keys.ErrFormat)
}
