package backup_test

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/assert"

	"gatehouse/store/backup"
	"gatehouse/store/backup/s3test"
	"gatehouse/store/testtier"
)

// testBucket is a bucket on a test server. The backup lies in its folder "b".
type testBucket struct {
	t      *testing.T
	server *s3test.Server
	name   string
}

// bucketMaker starts a server, and returns a function that creates a new bucket on it.
func bucketMaker(t *testing.T) func(*testing.T, s3test.BucketOptions) testBucket {
	server, n := s3test.Start(t), 0
	return func(t *testing.T, config s3test.BucketOptions) testBucket {
		n++
		b := testBucket{t, server, fmt.Sprint("bucket-", n)}
		server.CreateBucket(t, b.name, config)
		return b
	}
}

func (b testBucket) as(u s3test.User) backup.Target {
	target, err := b.server.Location(b.name+"/b", u).Open("nod_a")
	must(b.t, err)
	return target
}

// write adds a version of four bytes to each object.
func (b testBucket) write(names ...string) {
	b.t.Helper()
	for _, name := range names {
		_, err := b.server.Admin.PutObject(b.t.Context(), b.name, "b/"+name, strings.NewReader("data"), 4, minio.PutObjectOptions{SendContentMd5: true})
		must(b.t, err)
	}
}

// hide deletes objects as release 0.3.0 did.
func (b testBucket) hide(names ...string) {
	b.t.Helper()
	for _, name := range names {
		must(b.t, b.server.Admin.RemoveObject(b.t.Context(), b.name, "b/"+name, minio.RemoveObjectOptions{}))
	}
}

// hold puts a legal hold on the current version of an object.
func (b testBucket) hold(name string) {
	b.t.Helper()
	must(b.t, b.server.Admin.PutObjectLegalHold(b.t.Context(), b.name, "b/"+name, minio.PutObjectLegalHoldOptions{Status: new(minio.LegalHoldEnabled)}))
}

// expect checks the numbers of versions and delete markers under a prefix.
func (b testBucket) expect(prefix string, versions, markers int) {
	b.t.Helper()
	count := map[bool]int{}
	for _, v := range b.server.Versions(b.t, b.name, "b/"+prefix) {
		count[v.IsDeleteMarker]++
	}
	if count[false] != versions || count[true] != markers {
		b.t.Errorf("%q has %d versions and %d markers, want %d and %d", prefix, count[false], count[true], versions, markers)
	}
}

func keyCopyAged(days int) string {
	return fmt.Sprintf("keyring/%020d-%064x", time.Now().Add(-time.Duration(days)*24*time.Hour).Unix(), days)
}

func TestRemoveDeletesVersions(t *testing.T) {
	testtier.Full(t)
	create := bucketMaker(t)
	for _, u := range []s3test.User{s3test.Root, s3test.Pruner, s3test.NoListing} {
		t.Run(string(u), func(t *testing.T) {
			b := create(t, s3test.BucketOptions{})
			b.write("early")
			must(t, b.server.Admin.EnableVersioning(t.Context(), b.name))
			b.write("piece", "piece", "piece-2")
			target := b.as(u)
			for _, name := range []string{"piece", "early", "absent"} {
				must(t, target.Remove(t.Context(), name))
			}
			b.expect("", 1, 0)
			b.expect("piece-2", 1, 0)
		})
	}
	t.Run("hidden or older than versioning", func(t *testing.T) {
		b := create(t, s3test.BucketOptions{})
		b.write("early")
		must(t, b.server.Admin.EnableVersioning(t.Context(), b.name))
		b.write("hidden")
		b.hide("hidden")
		for _, name := range []string{"early", "hidden"} {
			must(t, b.as(s3test.Pruner).Remove(t.Context(), name))
		}
		b.expect("", 0, 0)
	})
	t.Run("unversioned with the permissions of 0.3.0", func(t *testing.T) {
		b := create(t, s3test.BucketOptions{})
		b.write("piece")
		for range 2 {
			must(t, b.as(s3test.HideOnly).Remove(t.Context(), "piece"))
		}
		b.expect("", 0, 0)
	})
	for name, c := range map[string]struct {
		bucket s3test.BucketOptions
		user   s3test.User
		hold   bool
		locked bool
	}{
		"append only": {s3test.BucketOptions{Versioned: true}, s3test.AppendOnly, false, false},
		"hide only":   {s3test.BucketOptions{Versioned: true}, s3test.HideOnly, false, false},
		"retention":   {s3test.BucketOptions{LockDays: 1}, s3test.Pruner, false, true},
		"legal hold":  {s3test.BucketOptions{Lock: true}, s3test.NoListing, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			b := create(t, c.bucket)
			if b.write("piece"); c.hold {
				b.hold("piece")
			}
			err := b.as(c.user).Remove(t.Context(), "piece")
			assert.ErrorIs(t, err, fs.ErrPermission)
			assert.Equal(t, c.locked, errors.Is(err, backup.ErrLocked), "whether the error is backup.ErrLocked: %v", err)
			b.expect("", 1, 0)
		})
	}
}

func TestCheckKeyTarget(t *testing.T) {
	testtier.Full(t)
	create := bucketMaker(t)
	check := func(t *testing.T, target backup.Target, says string) {
		t.Helper()
		err := backup.CheckKeyTarget(t.Context(), target, time.Now())
		if says == "" && err != nil || says != "" && (!errors.Is(err, backup.ErrUndeletableKeys) || !strings.Contains(err.Error(), says)) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
	dir, err := backup.OpenDir(t.TempDir(), "nod_a")
	must(t, err)
	check(t, dir, "")
	versioned := s3test.BucketOptions{Versioned: true}
	for _, c := range []struct {
		bucket s3test.BucketOptions
		user   s3test.User
		says   string
		probes int // that cannot be deleted yet
	}{
		{s3test.BucketOptions{}, s3test.HideOnly, "", 0},
		{s3test.BucketOptions{}, s3test.AppendOnly, "", 1},
		{versioned, s3test.Pruner, "", 0},
		{versioned, s3test.NoListing, "", 0},
		{versioned, s3test.AppendOnly, "", 1},
		{versioned, s3test.HideOnly, "versions, which these credentials can only hide", 1},
		{s3test.BucketOptions{Lock: true}, s3test.Pruner, "", 0},
		{s3test.BucketOptions{LockDays: 30}, s3test.Root, "", 1},
		{s3test.BucketOptions{LockDays: 31}, s3test.Root, "object lock retains new objects for 31 days", 1},
	} {
		t.Run(fmt.Sprintf("%+v %s", c.bucket, c.user), func(t *testing.T) {
			b := create(t, c.bucket)
			check(t, b.as(c.user), c.says)
			if _, err := backup.InitKeys(t.Context(), b.as(c.user), "clu_a"); err != nil {
				t.Errorf("the bucket is not empty after the check: %v", err)
			}
			b.write(keyCopyAged(0))
			for range 2 {
				check(t, b.as(c.user), c.says)
			}
			count := 0
			for _, v := range b.server.Versions(t, b.name, "b/incoming/") {
				if !v.IsDeleteMarker {
					count++
				}
			}
			if count != c.probes {
				t.Errorf("%d probes remain, want %d", count, c.probes)
			}
		})
	}
	t.Run("retention without access to the configuration", func(t *testing.T) {
		check(t, create(t, s3test.BucketOptions{LockDays: 90}).as(s3test.Pruner), "object lock retains new objects")
		b, name := create(t, s3test.BucketOptions{Lock: true}), keyCopyAged(0)
		b.write(name)
		must(t, b.server.Admin.PutObjectRetention(t.Context(), b.name, "b/"+name,
			minio.PutObjectRetentionOptions{Mode: new(minio.Compliance), RetainUntilDate: new(time.Now().Add(90 * 24 * time.Hour))}))
		check(t, b.as(s3test.Pruner), "for 90 days")
	})
	t.Run("hidden copies", func(t *testing.T) {
		b, old, recent := create(t, versioned), keyCopyAged(40), keyCopyAged(10)
		b.write(old, recent)
		b.hide(old, recent)
		check(t, b.as(s3test.Pruner), "hidden versions") // nothing visible replaces them yet
		b.expect("keyring/", 2, 2)
		b.write(keyCopyAged(0))
		check(t, b.as(s3test.Pruner), "")
		b.expect(old, 0, 0)
		b.expect(recent, 1, 1)
	})
	t.Run("legal hold", func(t *testing.T) {
		b, old := create(t, s3test.BucketOptions{Lock: true}), keyCopyAged(40)
		b.write(old, keyCopyAged(0))
		b.hold(old)
		check(t, b.as(s3test.Root), "object lock protects the copy")
		b.hide(old)
		check(t, b.as(s3test.Root), "object lock protects hidden versions")
		b.expect(old, 1, 1)
	})
}

func TestPurgeVersions(t *testing.T) {
	testtier.Full(t)
	create := bucketMaker(t)
	past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	purge := func(t *testing.T, target backup.Target, cut time.Time, remove bool, versions int, bytes int64, locked int) {
		t.Helper()
		v, b, l, err := backup.PurgeVersions(t.Context(), target, cut, remove)
		if err != nil || v != versions || b != bytes || l != locked {
			t.Errorf("got %d versions, %d bytes, %d locked, %v; want %d, %d, %d", v, b, l, err, versions, bytes, locked)
		}
	}
	t.Run("rules", func(t *testing.T) {
		b, old, recent := create(t, s3test.BucketOptions{Versioned: true}), keyCopyAged(40), keyCopyAged(10)
		b.write("alive/a", "alive/a", "alive/a", "log/hidden", "log/kept", "log/overwritten", "log/overwritten", old, recent, keyCopyAged(0))
		b.hide("log/hidden", old, recent)
		target := b.as(s3test.Pruner)
		purge(t, target, past, false, 4, 12, 0)
		b.expect("", 10, 3)
		purge(t, target, past, true, 4, 12, 0)
		b.expect("alive/", 1, 0)
		b.expect(old, 0, 0)
		b.expect("log/", 4, 1)
		purge(t, target, future, true, 3, 8, 0)
		b.expect("log/", 2, 0)
		b.expect(recent, 1, 1)
	})
	t.Run("locks", func(t *testing.T) {
		b := create(t, s3test.BucketOptions{Lock: true})
		b.write("log/free", "log/held")
		b.hold("log/held")
		b.hide("log/free", "log/held")
		purge(t, b.as(s3test.Root), future, true, 2, 4, 1)
		b.expect("", 1, 1)
		b = create(t, s3test.BucketOptions{LockDays: 1})
		b.write("alive/a", "alive/a", "alive/a")
		for _, u := range []s3test.User{s3test.Root, s3test.Pruner} {
			purge(t, b.as(u), future, true, 0, 0, 2)
		}
		purge(t, b.as(s3test.Root), future, false, 0, 0, 2)
	})
	t.Run("permissions", func(t *testing.T) {
		dir, err := backup.OpenDir(t.TempDir(), "nod_a")
		must(t, err)
		purge(t, dir, future, true, 0, 0, 0)
		b := create(t, s3test.BucketOptions{})
		b.write("archive.json")
		purge(t, b.as(s3test.HideOnly), future, true, 0, 0, 0)
		purge(t, b.as(s3test.Root), future, true, 0, 0, 0)
		b.expect("", 1, 0)
		b = create(t, s3test.BucketOptions{Versioned: true})
		b.write("archive.json", "alive/a", "alive/a")
		_, _, _, err = backup.PurgeVersions(t.Context(), b.as(s3test.HideOnly), future, true)
		assert.ErrorIs(t, err, fs.ErrPermission)
	})
	t.Run("several pages", func(t *testing.T) {
		const pieces = 40
		b := create(t, s3test.BucketOptions{Versioned: true})
		for i := range pieces {
			b.write(fmt.Sprint("log/", i), "alive/a")
			b.hide(fmt.Sprint("log/", i))
		}
		target := b.as(s3test.Pruner)
		target.(*backup.Bucket).SetPage(7) // odd, so that pages end between a marker and its version
		purge(t, target, past, true, pieces-1, 4*(pieces-1), 0)
		b.expect("log/", pieces, pieces)
		purge(t, target, future, true, 2*pieces, 4*pieces, 0)
		b.expect("", 1, 0)
	})
}

func TestDryRunOfPruneKeepsVersions(t *testing.T) {
	testtier.Full(t)
	b := bucketMaker(t)(t, s3test.BucketOptions{Versioned: true})
	data := b.as(s3test.Root)
	w := newWorldIn(t, data)
	w.copies()
	must(t, w.archive.RecordDrill(t.Context(), time.Now()))
	ring, err := backup.OpenDir(t.TempDir(), "nod_a")
	must(t, err)
	_, err = backup.InitKeys(t.Context(), ring, cluster)
	must(t, err)
	b.write("alive/a", "alive/a")

	would, err := backup.Prune(t.Context(), data, ring, backup.KeyRetention, false, time.Now())
	must(t, err)
	assert.Positive(t, would.Versions, "versions that would be deleted")
	b.expect("alive/", 2, 0)
}
