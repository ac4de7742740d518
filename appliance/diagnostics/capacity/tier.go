package capacity

import "time"

// TierForecast predicts where the pictures will be if they keep arriving as in the last week. It ignores deletions, so
// it errs on the large side.
type TierForecast struct {
	DailyBytes float64 `json:"daily_bytes"`
	AfterDays  float64 `json:"after_days"`
	// NodeBytes is the size at which the pictures on each node level off.
	NodeBytes   float64    `json:"node_bytes"`
	Bytes       float64    `json:"bytes"`
	BytesInYear float64    `json:"bytes_in_a_year"`
	Full        *time.Time `json:"full_at,omitempty"` // nil for an object store, or if that is more than ten years away
}

// ForecastTier returns the forecast for a cluster with a storage tier, and otherwise nil.
func ForecastTier(nodes []Node, now time.Time) *TierForecast {
	var f *TierForecast
	for _, n := range nodes {
		s := n.Samples
		if s["gatehouse_tier_enabled"] == 0 {
			continue
		}
		if f == nil {
			f = &TierForecast{DailyBytes: s["gatehouse_tier_intake_bytes"], AfterDays: s["gatehouse_tier_after_seconds"] / (24 * 60 * 60),
				Bytes: s["gatehouse_tier_bytes"]}
			f.NodeBytes, f.BytesInYear = f.DailyBytes*f.AfterDays, f.Bytes+365*f.DailyBytes
		}
		if free := s["gatehouse_tier_free_bytes"]; free >= 0 && free < 3650*f.DailyBytes {
			f.Full = new(now.Add(time.Duration(free / f.DailyBytes * float64(24*time.Hour))).UTC())
		}
	}
	return f
}
