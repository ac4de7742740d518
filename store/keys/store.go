package keys

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

// Store holds the keys of one data directory. It is safe for concurrent use. The directory's lock file
// ensures that only one process opens it.
type Store struct {
	dir, cluster string
	random       func([]byte) error

	hsmChange sync.Mutex // serialises changes of HSM slots, including their calls to the HSM; lock before change

	attempt  sync.Mutex // serialises unseal attempts
	throttle unsealThrottle

	change    sync.Mutex // serialises file writes; lock before mu
	unwritten []byte     // the key-ring file, until adding the first slot writes it
	sum       atomic.Pointer[[sha256.Size]byte]
	seal      atomic.Pointer[sealFile]
	shared    atomic.Pointer[[]storedSlot] // the cluster slots of the key-ring file
	ring      atomic.Pointer[ring]         // nil while sealed

	keyFileErrors sync.Map // slot → the error of its last check by VerifyKeyFiles

	mu      sync.RWMutex // read-locked to use keys, write-locked to replace them
	page    *keyPage     // nil while sealed
	tenants sync.Map     // id → *Tenant of this page
	secrets sync.Map     // secretID → a tenant's secret, masked by this page
}

// firstRoot is the version of the root key that Create makes.
const firstRoot = 1

// Create generates the keys of a new cluster and returns an unsealed store. first must add at least one slot,
// or the store could never be unsealed again. If it fails or adds none, Create fails and leaves neither file.
func Create(dir, cluster string, random io.Reader, first func(*Store) error) (*Store, error) {
	if err := checkNewStore(dir, cluster); err != nil {
		return nil, fmt.Errorf("creating keys: %w", err)
	}
	s := &Store{dir: dir, cluster: cluster, random: lockedRandom(random)}
	if err := s.generateKeys(); err != nil {
		return nil, err
	}
	if err := s.addFirstSlots(first); err != nil {
		return nil, fmt.Errorf("creating keys: %w", err)
	}
	return s, nil
}

// checkNewStore checks that the cluster name is valid and that dir has no keys yet.
func checkNewStore(dir, cluster string) error {
	if err := checkName("cluster", cluster); err != nil {
		return err
	}
	if !utf8.ValidString(cluster) { // it is stored in seal.json
		return fmt.Errorf("cluster %q %w: invalid UTF-8", cluster, ErrName)
	}
	for _, name := range []string{sealName, keyringName} {
		if err := checkAbsent(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("%w: open it instead (a first start that was cut short leaves %s without %s: remove it)", err, keyringName, sealName)
		}
	}
	return nil
}

// addFirstSlots calls first to create the initial slots. On failure it removes the files.
func (s *Store) addFirstSlots(first func(*Store) error) error {
	err := first(s)
	if err == nil && len(s.seal.Load().Slots) == 0 {
		err = ErrNoSlot
	}
	if err != nil {
		s.Seal()
		os.Remove(filepath.Join(s.dir, sealName)) // remove seal.json first, because it makes the key-ring usable
		os.Remove(filepath.Join(s.dir, keyringName))
	}
	return err
}

// generateKeys generates a root key, ring key and signing key, in memory only.
func (s *Store) generateKeys() (err error) {
	p, err := newKeyPage()
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			p.wipe()
		}
	}()
	if err := s.random(p.mem()[:(ringAt+1)*keySize]); err != nil { // root, mask, seed, ring key 1
		return err
	}
	now := time.Now().Unix()
	r := &ring{
		keys:    []ringKey{{version: 1, state: active, created: now}},
		tenants: map[string]*erasureKeys{},
		root:    firstRoot,
	}
	signing, err := r.newSigningKey(p, p.key(signingAt), s.cluster, now)
	if err != nil {
		return err
	}
	signing.at = signingAt
	r.signing = []signingKey{signing}
	file, err := r.encrypt(p, p.key(rootAt), s.cluster)
	if err != nil {
		return err
	}
	return s.installKeys(p, r, file)
}

// installKeys loads a new node's keys into memory. The file is written when the first slot is added.
func (s *Store) installKeys(p *keyPage, r *ring, file []byte) error {
	check, err := p.key(rootAt).rootCheck(s.cluster)
	if err != nil {
		return err
	}
	s.page = p
	s.ring.Store(r)
	s.seal.Store(&sealFile{Format: sealFormat, Cluster: s.cluster, RootVersion: r.root, Check: check})
	s.unwritten = file
	return nil
}

// Open returns the sealed store of a data directory.
func Open(dir, cluster string) (*Store, error) {
	path := filepath.Join(dir, sealName)
	data, err := readFile(dir, path, maxSealFile)
	if err != nil {
		return nil, err
	}
	f, err := parseSealFile(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if f.Cluster != cluster {
		return nil, fmt.Errorf("%s of %q %w", path, f.Cluster, ErrCluster)
	}
	s := &Store{dir: dir, cluster: cluster, random: lockedRandom(rand.Reader)}
	if _, err := s.readKeyring(); err != nil {
		return nil, err
	}
	s.seal.Store(f)
	return s, nil
}

// readKeyring reads and parses the key-ring file, and records its SHA-256.
func (s *Store) readKeyring() (*ringFile, error) {
	data, err := s.RingFile()
	if err != nil {
		return nil, err
	}
	f, err := parseKeyring(data, s.cluster)
	if err != nil {
		return nil, fmt.Errorf("in %s: %w", s.dir, err)
	}
	sum := sha256.Sum256(data)
	s.sum.Store(&sum)
	s.shared.Store(&f.slots)
	return f, nil
}

// Format implements fmt.Formatter, so that the keys are never printed or logged.
func (s *Store) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "keys.Store") }

// lockedRandom wraps a source of randomness for concurrent use.
func lockedRandom(random io.Reader) func([]byte) error {
	var mu sync.Mutex
	return func(b []byte) error {
		mu.Lock()
		defer mu.Unlock()
		if _, err := io.ReadFull(random, b); err != nil {
			return errors.Join(errors.New("the source of randomness failed"), err)
		}
		return nil
	}
}
