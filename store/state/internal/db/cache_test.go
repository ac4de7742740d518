package db

import (
	"errors"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

func TestRowCacheSeesOnlyFlushedWrites(t *testing.T) {
	s := newFile(t)
	if err := s.begin(); err != nil {
		t.Fatal(err)
	}
	k, stored := table.Key("ten_a"), ""
	expect := func(x *Tx, want string) {
		t.Helper()
		shared, err := LoadShared[command.Tenant](x, table.Tenants, k)
		own, _ := Load[command.Tenant](x, table.Tenants, k)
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
		x := &Tx{Tables: s.rows}
		expect(x, stored)
		if step.name == "" {
			x.Del(table.Tenants, k)
		} else if err := x.Store(table.Tenants, k, &command.Tenant{Name: step.name}); err != nil {
			t.Fatal(err)
		}
		expect(x, step.name)
		if !step.refused {
			if _, err := x.flush(s.hash, &s.scratch); err != nil {
				t.Fatal(err)
			}
			stored = step.name
		}
		expect(&Tx{Tables: s.rows}, stored)
	}
}
