package auditlog

import "context"

// Cosigned is a round of Cosigner.
func (s *Service) Cosigned(ctx context.Context, last map[string]int64) error {
	return s.collectCosignatures(ctx, last)
}
