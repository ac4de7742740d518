package acceptance

import "sync"

// schedule deals out the rows of a run in turn, again and again. It is safe for concurrent use.
type schedule struct {
	rows []int
	// isLate reports whether the run's time is over. The run then ends as soon as it has judged a row or, if needsAll is set,
	// begun every row.
	isLate   func() bool
	needsAll bool

	mu       sync.Mutex
	dealt    int
	judged   int
	unusable map[int]bool
}

// next returns a row to judge, or false if the run is over or no row can be judged.
func (s *schedule) next() (row int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.unusable) < len(s.rows) {
		isEnough := s.judged > 0
		if s.needsAll {
			isEnough = s.dealt >= len(s.rows)
		}
		if isEnough && s.isLate() {
			break
		}
		row = s.rows[s.dealt%len(s.rows)]
		s.dealt++
		if !s.unusable[row] {
			return row, true
		}
	}
	return 0, false
}

// finish counts a row's finding, and passes it to record, which is never called concurrently.
func (s *schedule) finish(row int, f finding, record func(row int, f finding)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.isJudged() {
		s.judged++
	} else {
		s.unusable[row] = true
	}
	record(row, f)
}
