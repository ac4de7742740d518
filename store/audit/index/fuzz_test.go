package index

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
)

func seed(t testing.TB) *Builder {
	b := NewBuilder("clu_a/ten_a/e1", 0)
	for seq := range int64(300) {
		l := audit.Leaf{Log: "clu_a/ten_a/e1", TSMono: audit.Time(seq), Action: audit.NodeStart, SubjectRef: string(rune('a' + seq%26))}
		if err := b.Add(seq, &l); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

// Any header yields a usable index or an error.
func FuzzHeader(f *testing.F) {
	b := seed(f).encode()
	f.Add(b, int64(len(b)))
	f.Add(b[:100], int64(100))
	f.Fuzz(func(t *testing.T, b []byte, size int64) {
		x := &indexFile{}
		if x.parseHeader(b, size, "clu_a/ten_a/e1", 0) != nil {
			return
		}
		require.LessOrEqual(t, x.leaves.count, MaxLeaves, "leaves.count")
		require.Equal(t, size, x.offsets[buckets], "offsets[buckets]")
		for i := range buckets {
			if n := x.offsets[i+1] - x.offsets[i]; n < 0 || n > maxBuckets {
				t.Fatalf("bucket %d has %d bytes", i, n)
			}
		}
		if from, to := (&Index{x}).Bounds(10, 20); from > to || from < 0 || to > int64(x.leaves.count) {
			t.Fatalf("%d to %d", from, to)
		}
	})
}

// For any bucket contents, positions ascend and are in range.
func FuzzBucket(f *testing.F) {
	b := seed(f)
	for _, terms := range b.sortedTerms() {
		for _, t := range terms {
			f.Add(appendTerm(nil, t, b.postings[t]), t[:])
		}
	}
	f.Fuzz(func(t *testing.T, bucket, sought []byte) {
		var term Term
		copy(term[:], sought)
		places, err := findTerm(bucket, term, 300)
		if err != nil {
			require.Nil(t, places, "places")
		}
		require.True(t, slices.IsSorted(places), "places: %v", places)
		require.Len(t, places, len(slices.Compact(slices.Clone(places))), "places")
		if len(places) > 0 {
			require.Less(t, places[len(places)-1], uint16(300), "places[len(places)-1]")
		}
	})
}
