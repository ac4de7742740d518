package health

import "gatehouse/appliance/ops/tier"

// registerTier registers the storage tier's gauges. They are 0 while the state is unreadable, which the node reports elsewhere.
func (m *Metrics) registerTier(t *tier.Service) {
	gauge := func(name, help string, value func(tier.Status) float64) {
		m.registerGauge(name, help, nil, func() float64 {
			s, _ := t.Status()
			return value(s)
		})
	}
	gauge("gatehouse_tier_enabled", "Whether old pictures move to a storage tier.", func(s tier.Status) float64 { return boolToFloat(s.Enabled) })
	gauge("gatehouse_tier_after_seconds", "How long after the end of its session a picture moves.",
		func(s tier.Status) float64 { return float64(s.AfterDays) * 24 * 60 * 60 })
	gauge("gatehouse_tier_pictures", "Pictures in the storage tier.", func(s tier.Status) float64 { return float64(s.Total().Pictures) })
	gauge("gatehouse_tier_bytes", "Size of the pictures in the storage tier.", func(s tier.Status) float64 { return float64(s.Total().Bytes) })
	gauge("gatehouse_tier_free_bytes", "Free space in the storage tier's folder; -1 if it is unknown.", func(s tier.Status) float64 { return float64(s.Free) })
	gauge("gatehouse_tier_deletions", "Pictures that wait to be deleted from the storage tier.",
		func(s tier.Status) float64 { return float64(s.Total().Deletions) })
	gauge("gatehouse_tier_lost", "Pictures of which neither the storage tier nor a backup has an intact copy.",
		func(s tier.Status) float64 { return float64(s.Lost) })
	gauge("gatehouse_tier_intake_bytes", "Size of the pictures that arrived on an average day of the last week; 0 without a storage tier.",
		func(s tier.Status) (bytes float64) {
			if s.Enabled {
				bytes, _ = t.DailyIntake()
			}
			return bytes
		})
}
