package state

import (
	"errors"
	"testing"

	"gatehouse/store/command"
)

func TestRowCacheSeesOnlyFlushedWrites(t *testing.T) {
	s := newFile(t)
	if err := s.begin(); err != nil {
		t.Fatal(err)
	}
	k, stored := key("ten_a"), ""
	expect := func(x *tx, want string) {
		t.Helper()
		shared, err := loadShared[command.Tenant](x, tenants, k)
		own, _ := load[command.Tenant](x, tenants, k)
		if shared.GetName() != want || own.GetName() != want || errors.Is(err, ErrNotFound) != (want == "") {
			t.Errorf("shared %q, own %q, %v; want %q", shared.GetName(), own.GetName(), err, want)
		}
		if own != nil {
			own.Name = "changed by its reader"
		}
	}
	for _, step := range []struct {
		name    string // empty for a deletion
		refused bool
	}{{"a", true}, {"b", false}, {"c", true}, {"d", false}, {"", true}, {"", false}, {"e", false}} {
		x := &tx{tableReader: s.rows}
		expect(x, stored)
		if step.name == "" {
			x.del(tenants, k)
		} else if err := x.store(tenants, k, &command.Tenant{Name: step.name}); err != nil {
			t.Fatal(err)
		}
		expect(x, step.name)
		if !step.refused {
			if _, err := x.flush(s.hash, &s.scratch); err != nil {
				t.Fatal(err)
			}
			stored = step.name
		}
		expect(&tx{tableReader: s.rows}, stored)
	}
}
