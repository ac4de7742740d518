package directory

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"slices"
)

// shardCount keeps a shard of a million customers near 25 KB, which one update rewrites.
const shardCount = 4096

// index holds one line of text for each customer: the subject's ID and the words, each followed by a space. A search
// scans all lines. Unlike an inverted index, this needs no memory beside the text, and removing a person overwrites
// the only copy.
type index struct {
	shards [shardCount][]byte
	size   int
	births map[string]int // the number of lines with each date of birth
}

// put replaces the line of a subject, or removes it if there are no words.
func (x *index) put(subject string, w words) {
	shard := &x.shards[crc32.ChecksumIEEE([]byte(subject))%shardCount]
	line := []byte(subject + " ")
	if at := bytes.Index(*shard, line); at >= 0 { // no word has the underscore of an ID
		end := at + bytes.IndexByte((*shard)[at:], '\n') + 1
		x.countBirths((*shard)[at:end], -1)
		*shard = slices.Delete(*shard, at, end) // zeroes the freed end
		x.size--
	}
	if len(w) == 0 {
		return
	}
	slices.Sort(w)
	for _, word := range slices.Compact(w) {
		line = append(append(line, word...), ' ')
	}
	line = append(line, '\n')
	if need := len(*shard) + len(line); need > cap(*shard) { // append would leave a copy behind
		old := *shard
		*shard = append(make([]byte, 0, need+need/8), old...)
		clear(old)
	}
	*shard = append(*shard, line...)
	x.countBirths(line, 1)
	x.size++
}

func (x *index) wipe() {
	for i := range x.shards {
		clear(x.shards[i])
		x.shards[i] = nil
	}
	x.size = 0
	x.births = nil
}

type hit struct {
	subject []byte
	partial int // terms that match only the beginning of a word
}

func compareHits(a, b hit) int {
	return cmp.Or(cmp.Compare(a.partial, b.partial), bytes.Compare(b.subject, a.subject))
}

// searchAmong returns those of the given sessions, which are listed by their subjects, that match q.
func (x *index) searchAmong(q query, among map[string][]string) (sessions []string) {
	for i := range x.shards {
		for line := range bytes.Lines(x.shards[i]) {
			end := bytes.IndexByte(line, ' ')
			for _, session := range among[string(line[:end])] {
				own := q
				if bytes.Contains(line, []byte(strangerMark)) {
					own = q.withStranger(session)
				}
				if _, ok := own.match(line[end:]); ok {
					sessions = append(sessions, session)
				}
			}
		}
	}
	return sessions
}

// search returns the best subjects that match q, and the number of all that do.
func (x *index) search(q query, limit int) (subjects []string, total int) {
	var best []hit
	for i := range x.shards {
		for line := range bytes.Lines(x.shards[i]) {
			end := bytes.IndexByte(line, ' ')
			partial, ok := q.match(line[end:])
			if !ok {
				continue
			}
			total++
			h := hit{line[:end], partial}
			if at, _ := slices.BinarySearchFunc(best, h, compareHits); at < limit {
				best = slices.Insert(best[:min(len(best), limit-1)], at, h)
			}
		}
	}
	for _, h := range best {
		subjects = append(subjects, string(h.subject))
	}
	return subjects, total
}
