package offline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"gatehouse/appliance/base/datadir"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
)

// HSMOptions selects an HSM slot in place of a key file. The zero value selects none.
type HSMOptions struct {
	hsm.Config
	Key string // label of a key that the bank has made; empty: a managed key
}

// Sealer adds and opens the configured slot of a directory in which no node runs: an HSM slot if an HSM is
// configured, and otherwise a key file. It counts its HSM logins in that directory.
type Sealer struct {
	dir, file string
	client    *hsm.Client // nil for a key file
	key       string
}

// NewSealer returns the Sealer of a directory, which must exist before the other methods are called. The caller
// closes it.
func NewSealer(dir, sealFile string, o HSMOptions) (s *Sealer, err error) {
	s = &Sealer{dir: dir, key: o.Key}
	if !o.IsSet() && o.Key == "" {
		s.file, err = datadir.KeyFilePath(sealFile, dir)
		return s, err
	}
	o.LoginFile, o.Counter = filepath.Join(dir, datadir.HSMLoginFile), nil
	s.client, err = hsm.New(o.Config)
	return s, err
}

// KeyFile returns the path of the key file, or "" for an HSM slot.
func (s *Sealer) KeyFile() string { return s.file }

// Method returns the configured slot's method.
func (s *Sealer) Method() keys.Method {
	if s.client == nil {
		return keys.KeyFile{Path: s.file}
	}
	return keys.HSMKey{Token: s.client, Label: s.key}
}

// Check proves that the slot can be added, before anything slow or irreversible is done.
func (s *Sealer) Check(ctx context.Context) error {
	if m, ok := s.Method().(keys.HSMKey); ok {
		return m.Check(ctx)
	}
	return datadir.CheckNewKeyFile(s.file)
}

// FirstSlot returns the function with which keys.Receive and backup.KeyArchive.Restore add the configured slot.
func (s *Sealer) FirstSlot(ctx context.Context) func(*keys.Store) error {
	return firstSlot(ctx, s.Method())
}

func firstSlot(ctx context.Context, m keys.Method) func(*keys.Store) error {
	return func(k *keys.Store) error {
		_, _, err := k.Add(ctx, m)
		return err
	}
}

// Unseal unseals k with a key file or, if none does, with the HSM.
func (s *Sealer) Unseal(ctx context.Context, k *keys.Store) error {
	err := k.UnsealFile()
	switch {
	case err != nil && s.client != nil:
		return k.Unseal(ctx, s.Method())
	case err != nil && k.Status().Has(keys.HSM):
		return fmt.Errorf("no key file unseals %s: give --hsm-library, --hsm-token and --hsm-pin-file", s.dir)
	}
	return err
}

// Refresh replaces the HSM key after k has adopted a new root key, and otherwise proves that the HSM slots would
// open. Until it succeeds, the old HSM key decrypts old copies of the directory.
func (s *Sealer) Refresh(ctx context.Context, k *keys.Store) error {
	if s.client == nil {
		return nil
	}
	if _, err := k.RefreshHSMSlots(ctx, s.client); err != nil {
		return err
	}
	return k.VerifyHSMSlots(ctx, s.client)
}

// Discard destroys the HSM keys of a directory whose files are about to be deleted.
func (s *Sealer) Discard(ctx context.Context, cluster string) error {
	if s.client == nil {
		return nil
	}
	k, err := keys.Open(s.dir, cluster)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return k.DestroyHSMKeys(ctx, s.client)
}

// Close ends the session with the HSM.
func (s *Sealer) Close() error {
	if s.client == nil {
		return nil
	}
	return s.client.Close()
}

// minVersion returns the command version that a cluster needs before a node can use a method by itself.
func minVersion(m keys.Method) uint32 {
	if m != nil && m.Kind() == keys.HSM {
		return command.MinVersion(command.Type_RESERVE_LOGIN)
	}
	return 0
}
