package membership

// StablePolls is the number of polls in which a node must keep up before it votes.
const StablePolls = stablePolls

// Polls returns how many rounds Run has completed. The service keeps time by them, and so do its tests.
func (s *Service) Polls() int64 { return s.watch.polls.Load() }
