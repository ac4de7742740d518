package faces_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/faces"
)

// some is the number of templates. A middle-sized bank's gallery takes a hundred times as long.
const some = 10_000

// Building galleries from the state decrypts every template.
func BenchmarkRebuild(b *testing.B) {
	w := founded(b)
	w.many(home, 0, some)
	b.ResetTimer()
	for range b.N {
		w.loaded().Drop()
	}
	b.ReportMetric(float64(b.N*some)/b.Elapsed().Seconds(), "templates/s")
}

// Loading galleries from a snapshot decrypts no template.
func BenchmarkLoad(b *testing.B) {
	w := founded(b)
	w.many(home, 0, some)
	w.saved()
	b.ResetTimer()
	for range b.N {
		w.loaded().Drop()
	}
	b.ReportMetric(float64(b.N*some)/b.Elapsed().Seconds(), "templates/s")
}

// BenchmarkIdentify measures a verification's search without contention.
func BenchmarkIdentify(b *testing.B) {
	w := founded(b)
	w.many(home, 0, some)
	k := w.loaded()
	p := probe(some/2, 1)
	for b.Loop() {
		f, err := k.Identify(context.Background(), home, "sub_x", p)
		if err != nil || f.Subjects.Compared != some {
			b.Fatalf("found %+v, %v; want all faces compared", f, err)
		}
	}
}

// BenchmarkAgain adds a second search of only the newer enrolments.
func BenchmarkAgain(b *testing.B) {
	w := founded(b)
	w.many(home, 0, some)
	k := w.loaded()
	p := probe(some/2, 1)
	was, err := k.Identify(context.Background(), home, "sub_x", p)
	if err != nil {
		b.Fatal(err)
	}
	var last *faces.Result
	for b.Loop() {
		if last, err = k.UpdateSearch(context.Background(), home, "sub_x", p, was); err != nil {
			b.Fatal(err)
		}
	}
	assert.Equal(b, was.Searched, last.Searched, "last.Searched")
}
