package standing

// sparesReauthentication reports whether a finding that a re-authentication shares must not hold it, although it is not about a
// stranger.
func (s *Service) sparesReauthentication(_ *Assessment, _ *Finding) (bool, error) { return false, nil }
