package cluster

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPromises(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), promisesFile)
	p, err := openPromiseStore(path)
	ok(t, err)
	p.record("nod_a", promise{4, logPosition{3, 70}})
	p.record("nod_a", promise{3, logPosition{4, 10}}) // each field only increases
	p.record("nod_a", promise{4, logPosition{4, 9}})
	ok(t, p.close())
	p.record("nod_a", promise{9, logPosition{9, 9}})
	ok(t, p.save()) // closed
	p, err = openPromiseStore(path)
	ok(t, err)
	assert.Equal(t, promise{4, logPosition{4, 10}}, p.get("nod_a"), "get")

	has := promise{5, logPosition{5, 100}}
	for _, c := range []struct {
		name      string
		had       promise
		forgotten bool
	}{
		{"nothing", promise{}, false},
		{"as much", has, false},
		{"more of an earlier term", promise{5, logPosition{4, 900}}, false},
		{"a vote", promise{6, logPosition{5, 100}}, true},
		{"an entry", promise{5, logPosition{5, 101}}, true},
	} {
		p.met = map[string]bool{}
		if p.now.Forgotten = nil; p.detectRollback("nod_b", c.had, has) != c.forgotten || !p.hasGreeted("nod_b") {
			t.Errorf("%s: forgotten: %v", c.name, !c.forgotten)
		}
		if p.detectRollback("nod_b", promise{99, logPosition{99, 99}}, has) {
			t.Errorf("%s: it has promised it since", c.name)
		}
	}
	p.detectRollback("nod_c", promise{8, logPosition{5, 50}}, has)
	if had, behind := p.lostPromise(); !behind || had != (promise{8, logPosition{5, 101}}) {
		t.Errorf("of two: %+v", had)
	}
	p.markCaughtUp()
	ok(t, p.save())
	p, err = openPromiseStore(path)
	ok(t, err)
	if had, behind := p.lostPromise(); behind || had.Term != 8 {
		t.Errorf("once it has caught up: %+v, behind: %v", had, behind)
	}
}
