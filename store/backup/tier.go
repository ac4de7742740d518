package backup

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/minio/minio-go/v7"
)

const (
	// TierFormat is the version of a storage tier's layout.
	TierFormat = 1
	claimName  = "tier.json"
)

// ErrNoTier means that a storage tier's folder or its claim is not there.
var ErrNoTier = errors.New("the storage tier is not there")

// TierClaim names the cluster that may change a storage tier. It is stored there, unencrypted.
type TierClaim struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	ID      string `json:"id"` // identifies the tier under whichever address it is reached
	// Epoch and Owner tell a restored cluster from its predecessor, as the branches of a backup do.
	Epoch uint64 `json:"epoch"`
	Owner string `json:"owner"`
}

// ParseTierClaim decodes the content of a claim file.
func ParseTierClaim(b []byte) (c TierClaim, err error) {
	switch err := json.Unmarshal(b, &c); {
	case err == nil && c.Format > TierFormat:
		return TierClaim{}, errors.New("the storage tier was written by a newer release: use that release")
	case err != nil || c.Format != TierFormat || c.Cluster == "" || c.ID == "" || len(c.ID) > 64 || strings.ContainsRune(c.ID, 0):
		return TierClaim{}, fmt.Errorf("%s is damaged: enable the tier with an empty folder, which the backup then fills", claimName)
	}
	return c, nil
}

// Tier holds pictures that have left the nodes, byte for byte as the nodes stored them. They are encrypted
// with their subjects' keys already, and their names are their checksums.
type Tier struct{ target Target }

// OpenTier opens a location as a storage tier, without reading it. Errors: ErrLocation, ErrNoTier.
func OpenTier(l Location, writer string) (*Tier, error) {
	t, err := l.Open(writer)
	if errors.Is(err, ErrNoArchive) {
		return nil, fmt.Errorf("%w: there is no such folder", ErrNoTier)
	}
	if err != nil {
		return nil, err
	}
	return &Tier{t}, nil
}

// Clean removes the temporary files that this writer left in a crash.
func (t *Tier) Clean() error { return t.target.Clean() }

// ReadClaim returns the tier's claim. Error: ErrNoTier.
func (t *Tier) ReadClaim(ctx context.Context) (TierClaim, error) {
	b, err := readAll(ctx, t.target, claimName, maxSmallFile)
	if errors.Is(err, fs.ErrNotExist) {
		return TierClaim{}, fmt.Errorf("%w: %s is missing, so check that the folder is mounted", ErrNoTier, claimName)
	}
	if err != nil {
		return TierClaim{}, err
	}
	return ParseTierClaim(b)
}

// CreateClaim claims a tier that has no claim. It returns fs.ErrExist if another cluster claimed it first.
func (t *Tier) CreateClaim(ctx context.Context, c TierClaim) error {
	return t.target.Put(ctx, claimName, bytes.NewReader(c.encode()))
}

// ReplaceClaim takes a tier over.
func (t *Tier) ReplaceClaim(ctx context.Context, c TierClaim) error {
	return t.target.Replace(ctx, claimName, c.encode())
}

func (c TierClaim) encode() []byte {
	c.Format = TierFormat
	b, _ := json.Marshal(c) // strings and numbers cannot fail
	return append(b, '\n')
}

// CheckEmpty returns an error if the location holds anything, because the scrub deletes pictures that it does not know.
func (t *Tier) CheckEmpty(ctx context.Context) error {
	all, err := t.target.List(ctx, "")
	for _, e := range all {
		if e.Name != incoming && !isSystemFile(e.Name) {
			return fmt.Errorf("the folder is not empty (it contains %s)", e.Name)
		}
	}
	return err
}

// CheckDeletable proves that what is written to the tier can be deleted again, as erasure needs. It asks a bucket
// for its object lock first, because the lock would keep the probe.
func (t *Tier) CheckDeletable(ctx context.Context) error {
	if b, ok := t.target.(*Bucket); ok {
		if locked := b.retention(ctx, minio.ObjectInfo{}); locked > 0 {
			return fmt.Errorf("erased pictures could not be deleted there, because object lock retains new objects for %.0f days: use a bucket without it",
				locked.Hours()/24)
		}
	}
	id := rand.Text()
	if err := PutProbe(ctx, t.target, id); err != nil {
		return err
	}
	if err := t.target.Remove(ctx, probeFile(id)); err != nil {
		return fmt.Errorf("erased pictures could not be deleted there: %w", err)
	}
	return nil
}

// ReadVerified reads a picture of a known size into memory. Error: ErrChecksum, also for another size.
func ReadVerified(r io.Reader, name string, size int64) ([]byte, error) {
	b := bytes.NewBuffer(make([]byte, 0, size+1+bytes.MinRead))
	if _, err := b.ReadFrom(io.LimitReader(r, size+1)); err != nil {
		return nil, err
	}
	if sum := sha256.Sum256(b.Bytes()); hex.EncodeToString(sum[:]) != name {
		return nil, ErrChecksum
	}
	return b.Bytes(), nil
}

// Read returns a picture of a known size. It returns fs.ErrNotExist only if the tier is there and lacks the
// picture. Other errors: ErrChecksum, ErrNoTier.
func (t *Tier) Read(ctx context.Context, name string, size int64) ([]byte, error) {
	f, err := t.target.Get(ctx, pictureName(name))
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := t.ReadClaim(ctx); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadVerified(f, name, size)
}

// Store writes a picture and reads it back. It replaces an existing copy only if that is damaged or unreadable.
func (t *Tier) Store(ctx context.Context, name string, data []byte) error {
	put := func() (existed bool, err error) {
		err = t.target.Put(ctx, pictureName(name), bytes.NewReader(data))
		if existed = errors.Is(err, fs.ErrExist); err == nil || existed {
			_, err = t.Read(ctx, name, int64(len(data)))
		}
		return existed, err
	}
	existed, err := put()
	switch {
	case existed && errors.Is(err, ErrChecksum):
		if err = t.Remove(ctx, name); err == nil {
			_, err = put()
		}
	case existed && err != nil && !errors.Is(err, ErrNoTier) && ctx.Err() == nil:
		// The copy may be intact behind a passing error, so it stays until the new one is complete.
		if err = t.target.Replace(ctx, pictureName(name), data); err == nil {
			_, err = t.Read(ctx, name, int64(len(data)))
		}
	}
	if errors.Is(err, ErrChecksum) {
		return fmt.Errorf("it returns other bytes than were written: %w", err)
	}
	return err
}

// Remove deletes a picture, with all its versions.
func (t *Tier) Remove(ctx context.Context, name string) error {
	if !isPictureName(name) {
		return nil
	}
	return t.target.Remove(ctx, pictureName(name))
}

// List returns the names of the pictures in one of the PictureFolders.
func (t *Tier) List(ctx context.Context, folder int) (names []string, err error) {
	all, err := (&Archive{target: t.target}).listPictures(ctx, folder)
	for _, e := range all {
		names = append(names, e.Name)
	}
	return names, err
}

// SecurePicture reads the archive's copy of a picture, and writes it from data if it is missing or damaged.
// Replacing a damaged copy needs the permission to delete.
func (a *Archive) SecurePicture(ctx context.Context, name string, data []byte) (written bool, err error) {
	err = a.CheckPicture(ctx, name)
	if errors.Is(err, ErrDamaged) {
		if err := a.target.Remove(ctx, pictureName(name)); err != nil {
			return false, fmt.Errorf("%s is damaged, so delete it, which the cluster could not: %w", pictureName(name), err)
		}
	} else if !errors.Is(err, ErrMissing) {
		return false, err
	}
	if err := a.PutPicture(ctx, name, File{bytes.NewReader(data), int64(len(data))}); err != nil {
		return false, err
	}
	return true, a.CheckPicture(ctx, name)
}
