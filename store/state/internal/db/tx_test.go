package db

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/state/table"
)

// last sees the command's own writes and deletions, for this tenant only. No command depends on that yet, so
// this is an internal test.
func TestLastSeesPendingWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.db")
	if err := makeFile(path); err != nil {
		t.Fatal(err)
	}
	db, err := openFile(path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	err = db.Update(func(btx *bolt.Tx) error {
		r, err := newTables(btx)
		if err != nil {
			return err
		}
		random := rand.New(rand.NewPCG(1, 2))
		for round := range 200 {
			x, there := &Tx{Tables: r}, map[string]map[uint64]bool{}
			for _, tenant := range []string{"ten_a", "ten_b"} {
				there[tenant] = map[uint64]bool{}
				for n := range uint64(8) {
					if r.Get(table.Enrolments, table.Key(tenant, table.Uint64Key(n))) != nil {
						there[tenant][n] = true
					}
				}
			}
			for step := range random.IntN(12) {
				tenant, n := []string{"ten_a", "ten_b"}[random.IntN(2)], random.Uint64N(8)
				if random.IntN(2) == 0 {
					x.Put(table.Enrolments, table.Key(tenant, table.Uint64Key(n)), nil)
					there[tenant][n] = true
				} else {
					x.Del(table.Enrolments, table.Key(tenant, table.Uint64Key(n)))
					delete(there[tenant], n)
				}
				x.Put(table.Removals, table.Key(tenant, table.Uint64Key(9)), nil) // another table's
				for tenant, has := range there {
					want := ""
					for n := range has {
						want = max(want, string(table.Key(tenant, table.Uint64Key(n))))
					}
					if got := string(x.LastKey(table.Enrolments, tenant)); got != want {
						return fmt.Errorf("round %d, step %d: the last of %s is %q, want %q", round, step, tenant, got, want)
					}
				}
			}
			if random.IntN(2) == 0 { // else it was refused
				if _, err := x.flush([32]byte{}, new([]byte)); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// GetNearby finds what get finds, whichever way the keys move: past either end, to missing rows, and across the
// pages that uncommitted deletions have emptied.
func TestGetNearbyAgreesWithGet(t *testing.T) {
	const rows = 2000
	path := filepath.Join(t.TempDir(), "state.db")
	if err := makeFile(path); err != nil {
		t.Fatal(err)
	}
	db, err := openFile(path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	update := func(do func(r *Tables) error) {
		t.Helper()
		err := db.Update(func(btx *bolt.Tx) error {
			r, err := newTables(btx)
			if err != nil {
				return err
			}
			return do(r)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	rowKey := func(n int) []byte { return table.Key("ten_a", table.Uint64Key(uint64(n))) }
	update(func(r *Tables) error {
		for n := 10; n < rows-10; n += 1 + random.IntN(3) {
			if err := r.tables[table.Cases].bucket.Put(rowKey(n), fmt.Appendf(nil, "%100d", n)); err != nil {
				return err
			}
		}
		return nil
	})
	update(func(r *Tables) error {
		for n := rows / 4; n < rows/2; n++ {
			if err := r.tables[table.Cases].bucket.Delete(rowKey(n)); err != nil {
				return err
			}
		}
		get, n := r.GetNearby(table.Cases), 0
		for range 20 * rows {
			previous := n
			n = (n + rows + []int{0, 1, 1, 2, 5, 30, -1, -30, random.IntN(rows)}[random.IntN(9)]) % rows
			if got, want := get(rowKey(n)), r.Get(table.Cases, rowKey(n)); !bytes.Equal(got, want) {
				return fmt.Errorf("row %d after row %d is %q, want %q", n, previous, got, want)
			}
		}
		return nil
	})
}
